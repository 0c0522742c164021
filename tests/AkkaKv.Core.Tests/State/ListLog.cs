using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>The entries that a server has on its disk.</summary>
internal sealed class ListLog(IReadOnlyList<Entry> entries) : ILogView
{
    public LogIndex? First => entries[0].Index;

    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax) => [.. entries.Where(entry => entry.Index == from)];

    public ChangeLog OpenChanges(KeyValueState state, long allowance = long.MaxValue) =>
        new(state, this, Limits.ValueBytesMax, new ReadAllowance(allowance));

    /// <summary>Runs a command that reads the change stream.</summary>
    public RespValue ReadChanges(KeyValueState state, string command) => ReadChanges(OpenChanges(state), command);

    public static RespValue ReadChanges(ChangeLog changes, string command)
    {
        var arguments = RandomCommands.ArgumentsOf(command.Split(' '));
        using var reply = new ReplyWriter();
        ((IChangeLogCommand)OperationTable.Find(arguments)!).ReadLog(arguments, changes, reply);
        new ReplyReader().Read(reply.Written.Span, out var value, out _);
        return value!;
    }
}
