using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// Removes a key if it still has the version and the entry's timestamp has reached its expiry (rule R14). No client can see the key by
/// then, so the command counts as a read.
/// </summary>
internal sealed class ExpireIfUnchanged() : RemovalIfUnchanged(
    60, "EXPIREIFUNCHANGED key version", "Removes an expired key.", CommandFlags.ReadOnly)
{
    internal override void Run(ref Execution x) => x.Reply.Integer(x.Expire(x[1], x.Integer(2)) ? 1 : 0);
}

/// <summary>Evicts a key if it still has the version (rule R23).</summary>
internal sealed class EvictIfUnchanged() : RemovalIfUnchanged(125, "EVICTIFUNCHANGED key version", "Evicts a key.")
{
    internal override void Run(ref Execution x) => x.Reply.Integer(x.Evict(x[1], x.Integer(2)) ? 1 : 0);
}

/// <summary>A removal that the leader's server proposes. It replies 1 if the key was removed, otherwise 0.</summary>
internal abstract class RemovalIfUnchanged(int code, string line, string summary, CommandFlags flags = CommandFlags.None) : Operation(
    code, "server", line, summary, CommandFlags.Internal | flags, KeySpec.One)
{
    public static void Write<T>(OperationWriter writer, Item item, int database)
        where T : RemovalIfUnchanged
    {
        writer.Begin(OperationTable.Get<T>(), 2, database: database);
        writer.Add(item.Key);
        writer.Add(item.Version.Value);
    }

    protected sealed override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out _) ? null : Errors.NotAnInteger;
}
