using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>Executes a command from the state of the client and the gateway, without the log.</summary>
internal delegate void LocalHandler(CommandContext context, RequestArguments arguments);

/// <summary>Returns true if a request may be too slow for the event loop's thread.</summary>
internal delegate bool RequestPredicate(CommandContext context, RequestArguments arguments);

/// <summary>Returns true if a command can reply now, and false if it must keep waiting.</summary>
/// <param name="since">The applied index of this server when the command arrived.</param>
internal delegate bool WaitPredicate(CommandContext context, RequestArguments arguments, LogIndex since);

/// <summary>Translates a request into a replicated command; returns null if the request has no translation.</summary>
internal delegate ComposedRequest? Composer(CommandContext context, RequestArguments arguments);

/// <summary>
/// A command that the gateway executes itself: connection, server and pub/sub commands. Every other command is an <see cref="Operation"/>.
/// </summary>
internal sealed class LocalCommand(
    string group, string syntax, string summary, CommandFlags flags, LocalHandler run, RequestPredicate? isSlow = null,
    KeySpec keys = default, WaitPredicate? isDone = null)
    : CommandSpec(group, syntax, summary, flags, keys)
{
    /// <summary>The most bytes of a request with a <see cref="Compose"/>, whose arguments become strings on the event loop.</summary>
    public const int ComposedBytesMax = 1024 * 1024;

    /// <summary>The interval for checking <see cref="IsDone"/>. The leader reports the progress of other servers at that rate.</summary>
    private const int PollMilliseconds = 50;

    public LocalHandler Run { get; } = run;

    /// <summary>Identifies slow requests, in addition to those with very many arguments; null if the command has none.</summary>
    public RequestPredicate? IsSlow { get; } = isSlow;

    /// <summary>
    /// The condition that a waiting command waits for, up to <see cref="GetTimeout"/>. Null for commands that never wait.
    /// </summary>
    public WaitPredicate? IsDone { get; } = isDone;

    /// <summary>
    /// Translates requests that affect all servers into log commands. <see cref="Run"/> is called only if this returns null.
    /// </summary>
    public Composer? Compose { get; init; }

    /// <summary>Returns the timeout of a request in milliseconds: 0 for no timeout, null if it is missing or invalid.</summary>
    public Func<RequestArguments, long?> GetTimeout { get; init; } =
        static arguments => RespNumber.TryParse(arguments[arguments.Count - 1], out var timeout) && timeout >= 0 ? timeout : null;

    /// <summary>The subcommands, if this command is only their container.</summary>
    public ImmutableArray<CommandSpec> Subcommands { get; init; } = [];

    /// <inheritdoc cref="CommandSpec.Categories"/>
    public new Categories Categories
    {
        get => base.Categories;
        init => base.Categories = value | (base.Categories & (Categories.Fast | Categories.Slow));
    }

    /// <inheritdoc cref="CommandSpec.Channels"/>
    public new ChannelUse Channels
    {
        get => base.Channels;
        init => base.Channels = value;
    }

    /// <summary>Returns the wait of a request for <see cref="IsDone"/>. One with an invalid timeout does not wait.</summary>
    public CommandWait WaitOf(RequestArguments arguments)
    {
        var timeout = GetTimeout(arguments) is { } milliseconds ? CommandWait.TimeoutOfArgument(milliseconds) : 0;
        return CommandWait.Polling(WaitReason.Command, timeout, PollMilliseconds);
    }
}
