using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Hashes;

/// <summary>With a negative count a field may come several times.</summary>
internal sealed class HRandField() : Operation(
    148, "hash", "HRANDFIELD key [count [WITHVALUES]]", "Returns some fields of a hash.",
    CommandFlags.ReadOnly | CommandFlags.Varies | CommandFlags.TakesLong, KeyPlaces.One)
{
    public override string? Check(RequestArguments arguments) => Chances.CheckCountWith(arguments, "WITHVALUES"u8);

    public override bool AsksForMuch(RequestArguments arguments) => Chances.IsLargeCount(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        var places = hash.PlacesHere();
        if (places is not null) x.Visit(2 * hash.Elements.Count); // Each was looked at, and its time.
        x.Some(hash.Elements, places);
    }
}
