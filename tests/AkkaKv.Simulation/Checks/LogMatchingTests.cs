using AkkaKv.Core;

namespace AkkaKv.Simulation.Checks;

public sealed class LogMatchingTests
{
    private static readonly ReplicaId One = new(0);
    private static readonly ReplicaId Other = new(1);
    private static readonly LogPosition First = new(new Epoch(1, 0, 7), new LogIndex(1));
    private static readonly LogPosition Rival = new(new Epoch(2, 1, 8), new LogIndex(1));
    private static readonly LogPosition Second = new(new Epoch(3, 0, 9), new LogIndex(2));

    private readonly LogMatching _logs = new();

    [Fact]
    public void Identical_entries_after_the_same_predecessor_match()
    {
        _logs.OnAppend(One, First, Entry("a"u8));
        _logs.OnAppend(Other, First, Entry("a"u8));
    }

    [Fact]
    public void Different_payloads_at_one_position_are_a_violation()
    {
        _logs.OnAppend(One, First, Entry("a"u8));
        Assert.Throws<SafetyViolationException>(() => _logs.OnAppend(Other, First, Entry("b"u8)));
    }

    [Fact]
    public void Different_predecessors_of_one_entry_are_a_violation()
    {
        _logs.OnAppend(One, First, Entry("a"u8));
        Assert.Throws<SafetyViolationException>(() => _logs.OnAppend(Other, Rival, Entry("a"u8)));
    }

    private static Entry Entry(ReadOnlySpan<byte> payload) => new(Second, 1, EntryKind.Requests, payload.ToArray());
}
