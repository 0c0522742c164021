using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

internal sealed class DbSize() : Operation(
    58, "server", "DBSIZE", "Counts the keys.", CommandFlags.ReadOnly | CommandFlags.Fast, KeySpec.WholeStore)
{
    internal override void Run(ref Execution x) => x.Reply.Integer(x.CountKeys());
}

internal sealed class MemoryUsage() : Operation(
    59, "server", "MEMORY|USAGE key [SAMPLES count]", "Returns the bytes that a key takes in memory.",
    CommandFlags.ReadOnly | CommandFlags.ReturnsSize, KeySpec.OneOfSubcommand)
{
    protected override string? Check(RequestArguments arguments) => arguments.Count switch
    {
        3 => null,
        5 when arguments.Is(3, "SAMPLES"u8) => RespNumber.TryParse(arguments[4], out _) ? null : Errors.NotAnInteger,
        _ => Errors.Syntax,
    };

    internal override void Run(ref Execution x)
    {
        if (x.Find(x[2]) is { } item) x.Reply.Integer(item.Memory.At(x.Features));
        else x.Reply.Null();
    }
}
