using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>
/// Replies with 1, or with 0 if the key is missing in the source database or exists in the destination. The expiry is preserved.
/// </summary>
internal sealed class Move() : Operation(
    64, "generic", "MOVE key db", "Moves a key to another database.", CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "move_to";

    internal override bool ReadsUnnamedValues => true;

    protected override string? Check(RequestArguments arguments) => DatabaseIndex.Check(arguments, 2);

    internal override void Run(ref Execution x)
    {
        var (source, destination) = (x.Database, (int)x.Integer(2));
        if (source == destination)
        {
            x.Reply.Error(Errors.SameObject);
            return;
        }

        var item = x.Find(x[1]);
        x.SelectDatabase(destination);
        var target = x.LookupToReplace(x[1]);
        var moves = item is not null && target.Item is null;
        x.SelectDatabase(source);
        if (moves) x.Remove(item!, "move_from");
        x.SelectDatabase(destination);
        if (moves) x.Write(target, item!, item!.ExpireAt);
        x.Reply.Integer(moves ? 1 : 0);
    }
}
