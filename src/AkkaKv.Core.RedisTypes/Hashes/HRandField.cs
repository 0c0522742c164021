using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Hashes;

/// <summary>With a negative count, a field may be returned more than once.</summary>
internal sealed class HRandField() : Operation(
    148, "hash", "HRANDFIELD key [count [WITHVALUES]]", "Returns random fields of a hash.",
    CommandFlags.ReadOnly | CommandFlags.Nondeterministic | CommandFlags.Slow, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => DeterministicRandom.CheckCountWith(arguments, "WITHVALUES"u8);

    public override bool IsExpensiveRead(RequestArguments arguments) => DeterministicRandom.IsLargeCount(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        if (hash.Count < hash.Elements.Count && !x.Budget.TryAdmit(2 * hash.Elements.Count, sizeof(long) * hash.Count)) return;
        var liveIndexes = hash.FindLiveIndexes();
        if (liveIndexes is not null) x.Budget.ChargeElements(2 * hash.Elements.Count); // Every field and its expiry were read.
        x.RandomElements(hash.Elements, liveIndexes);
    }
}
