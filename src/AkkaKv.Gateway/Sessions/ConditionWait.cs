using AkkaKv.Core;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The wait of a local command for its <see cref="LocalCommand.IsDone"/> condition. Used on the loop's thread.</summary>
internal sealed class ConditionWait
{
    /// <summary>The interval for polling the progress of other servers, in milliseconds. The leader reports it at that rate.</summary>
    private const int PollMilliseconds = 50;

    private long _deadline;

    /// <summary>The applied index of this server when the wait began; null if no command waits.</summary>
    public LogIndex? Since { get; private set; }

    /// <summary>Returns when to check again, or null if the condition holds or the timeout has expired.</summary>
    public long? Check(CommandContext context, LocalCommand command, RequestArguments arguments)
    {
        var now = context.Now;
        if (Since is null)
        {
            Since = context.View.State.AppliedIndex;
            _deadline = command.GetTimeout(arguments) is { } timeout ? Deadline.OfTimeout(now, timeout) : now;
        }

        return command.IsDone!(context, arguments, Since.Value) || now >= _deadline ? null : Math.Min(_deadline, now + PollMilliseconds);
    }

    public void End() => Since = null;
}
