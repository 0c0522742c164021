using AkkaKv.Core.Modules;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

internal sealed class FlushAll() : FlushOperation(56, "FLUSHALL [ASYNC|SYNC]", "Removes all keys from all databases, and all indexes.")
{
    internal override void Run(ref Execution x)
    {
        x.Budget.ChargeBytes(x.Log.Databases.Clear());
        ModuleTable.Definitions.OnFlushed(ref x);
        x.Log.Databases.NotifyAll();
        x.Reply.Ok();
    }
}

internal sealed class FlushDb() : FlushOperation(57, "FLUSHDB [ASYNC|SYNC]", "Removes all keys from the database.")
{
    internal override void Run(ref Execution x)
    {
        x.Budget.ChargeBytes(x.Keyspace.Clear());
        if (x.Database == 0) ModuleTable.Definitions.OnFlushed(ref x);
        x.Log.Databases.Notifier.AddAll(x.Database);
        x.Reply.Ok();
    }
}

/// <summary>A flush takes constant time, however many keys there are.</summary>
internal abstract class FlushOperation(int code, string line, string summary) : Operation(
    code, "server", line, summary, CommandFlags.Write | CommandFlags.Dangerous, KeySpec.WholeStore)
{
    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count == 1 || (arguments.Count == 2 && (arguments.Is(1, "ASYNC"u8) || arguments.Is(1, "SYNC"u8))) ? null : Errors.Syntax;
}

/// <summary>Swaps two databases atomically and in constant time. Clients keep the database number that they selected.</summary>
internal sealed class SwapDb() : Operation(
    65, "server", "SWAPDB index1 index2", "Swaps two databases.",
    CommandFlags.Write | CommandFlags.Dangerous | CommandFlags.Fast, KeySpec.WholeStore)
{
    public override string CheckInClusterMode(RequestArguments arguments) => "ERR SWAPDB is not allowed in cluster mode";

    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[1], out _) ? "ERR invalid first DB index"
        : !RespNumber.TryParse(arguments[2], out _) ? "ERR invalid second DB index"
        : DatabaseIndex.Check(arguments, 1) ?? DatabaseIndex.Check(arguments, 2);

    internal override void Run(ref Execution x)
    {
        var databases = x.Log.Databases;
        var one = (int)x.Integer(1);
        var other = (int)x.Integer(2);
        databases.Swap(one, other);
        if ((one == 0) != (other == 0)) ModuleTable.Definitions.OnSwapped(ref x);
        databases.Notifier.AddAll(one);
        databases.Notifier.AddAll(other);
        x.Reply.Ok();
    }
}
