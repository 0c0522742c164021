using System.Collections.Immutable;
using System.Reflection;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>Creates a sample of each protocol message by reflection. Every field has a distinct, non-default value.</summary>
internal sealed class SampleMessages
{
    private int _counter = 100;

    /// <summary>All message types.</summary>
    public static IReadOnlyList<Type> Kinds { get; } =
    [
        .. typeof(Message).GetNestedTypes().Concat(typeof(StoreMessage).GetNestedTypes())
            .Where(type => type.IsSubclassOf(typeof(Message)) && !type.IsAbstract)
            .OrderBy(type => type.Name, StringComparer.Ordinal),
    ];

    public static Message Of(Type kind)
    {
        var samples = new SampleMessages();
        var constructor = kind.GetConstructors(BindingFlags.Public | BindingFlags.Instance).Single();
        return (Message)constructor.Invoke([.. constructor.GetParameters().Select(parameter => samples.Value(parameter.ParameterType))]);
    }

    private object Value(Type type)
    {
        var n = ++_counter;
        return type switch
        {
            _ when type == typeof(bool) => true,
            _ when type == typeof(byte) => (byte)n,
            _ when type == typeof(int) => n << 17,
            _ when type == typeof(long) => (long)n << 33,
            _ when type == typeof(ulong) => (ulong)n << 56,
            _ when type == typeof(string) => $"kv{n}:6379",
            _ when type == typeof(TimeSpan) => TimeSpan.FromTicks(n),
            _ when type == typeof(Epoch) => new Epoch((ulong)n, 2, ulong.MaxValue - (ulong)n),
            _ when type == typeof(LogIndex) => new LogIndex(n),
            _ when type == typeof(LogPosition) => new LogPosition(new Epoch((ulong)n, 1, 7), new LogIndex(n)),
            _ when type == typeof(ReplicaId) => new ReplicaId((byte)(1 + (n % 6))),
            _ when type == typeof(StoreId) => new StoreId(Id(n)),
            _ when type == typeof(ClusterId) => new ClusterId(Id(n)),
            _ when type == typeof(ReplicaSet) => new ReplicaSet(uint.MaxValue - (uint)n),
            _ when type == typeof(MembershipChange) => Change(n),
            _ when type == typeof(Roster) => Change(n).Begin(Roster.Configured(3)).EnterJoint().LeaveJoint().DropDismissed(),
            _ when type == typeof(StoreMode) => StoreMode.Voter,
            _ when type == typeof(LeaseGrant) => new LeaseGrant((ulong)n, n + 1),
            _ when type == typeof(FeatureLevels) => new FeatureLevels(n, n + 1),
            _ when type == typeof(ClockReading) => new ClockReading(n, n + 1),
            _ when type == typeof(ServerLimits) => new ServerLimits(n, n + 1L, n + 2L, new HeapLimit(n + 3L, n + 4L), n + 5L),
            _ when type == typeof(MemoryFigures) => new MemoryFigures(n, n + 1L, true),
            _ when type == typeof(ReadOnlyMemory<byte>) => new ReadOnlyMemory<byte>([1, 2, 3, (byte)n]),
            _ when type == typeof(ImmutableArray<Entry>) => Entries(n),
            _ when type == typeof(ImmutableArray<PeerStatus>) => ImmutableArray.Create(
                new PeerStatus(new ReplicaId(0), new LogIndex(n), true, false),
                new PeerStatus(new ReplicaId(2), new LogIndex(n + 1), false, true)),
            _ when type == typeof(StoreRegistry) => StoreRegistry.Empty
                .With(new ReplicaId(0), new StoreId(Id(n))).With(new ReplicaId(2), new StoreId(Id(n + 1))),
            _ => throw new InvalidOperationException($"Add a sample value for the message field type {type}."),
        };
    }

    private static ImmutableArray<Entry> Entries(int n) =>
    [
        new Entry(new LogPosition(new Epoch(3, 1, 9), new LogIndex(n)), n, EntryKind.Barrier, new byte[] { 9, 8, 7 }),
        new Entry(new LogPosition(new Epoch(4, 2, 8), new LogIndex(n + 1)), n + 5, EntryKind.Requests, ReadOnlyMemory<byte>.Empty),
    ];

    private static MembershipChange Change(int n) => new(n, [new(2, "host=b", IsVoter: true), new(9, "host=ü", IsVoter: false)]);

    private static Guid Id(int n) => new(n, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11);
}
