using System.Buffers;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>A patch turns the staged version of a key into the current one, and no patch leaves an invalid key.</summary>
[Trait("Speed", "Slow")]
public sealed class PatchProperties
{
    private readonly TestLog _source = TestLog.AtLevel(FeatureLevel.Current);
    private readonly TestRandom _random = new(1);
    private TestLog _target = TestLog.AtLevel(FeatureLevel.Current);

    private Item Current => _source.State.Peek(TestLog.Bytes(BusyKey.Name), 0)!.Pin();

    [Theory]
    [MemberData(nameof(BusyKey.Types), MemberType = typeof(BusyKey))]
    public void Patched_key_equals_its_source_whether_or_not_the_target_restarts_between_chunks(ItemType type)
    {
        var key = Stage(type, size: 2_500);
        var restarted = _target.Copy();
        for (var (round, sent) = (0, Current); round < LongRun.Count(12, 24); round++, sent = Current)
        {
            Change(key, 1 + _random.Below(round % 4 == 0 ? 100 : 10));
            var patch = Encode(sent, Current, fragmentElements: 1 + _random.Below(8));
            Assert.InRange(patch.Length, 1, ItemDiff.BytesOf(Current) / 2);

            var cut = _random.Below(patch.Length);
            foreach (var chunk in new[] { patch[..cut], patch[cut..] })
            {
                Assert.Equal(Append(_target, chunk), Append(restarted, chunk));
                Assert.Equal(_target.State.Checksum, restarted.State.Checksum);
                if (_random.OneIn(3)) restarted = Verified(restarted, _target);
            }

            Assert.Equal(Describe(Current), Describe(StagedIn(_target)));
        }

        Assert.Equal(Describe(Current), Describe(StagedIn(restarted)));
    }

    [Theory]
    [MemberData(nameof(BusyKey.Types), MemberType = typeof(BusyKey))]
    public void Damaged_patch_is_refused_or_leaves_a_valid_key(ItemType type)
    {
        var key = Stage(type, size: 100);
        var (refused, accepted) = (0, 0);
        for (var round = 0; round < 100 && (round < LongRun.Count(40, 100) || !IsCovered()); round++)
        {
            var sent = Current;
            Change(key, 4);
            if (ItemDiff.Between(sent, Current) is not { } patch) continue;
            Begin(sent);

            // Without its checks of the size, a patch with missing or changed edits reaches the rules for single edits.
            var edits = patch.Edits.Where(edit => edit.Kind < EditKind.Verify && !_random.OneIn(5)).Select(Damage).ToList();
            if (edits.Count == 0) continue;
            var records = Encode(writer => writer.BeginPatch(0, Current, edits));
            if (_random.OneIn(4)) records[RecordFormat.LengthBytes + _random.Below(records.Length - RecordFormat.LengthBytes)] ^= 3;

            if (Append(_target, records)[0] == '-')
            {
                Assert.Null(_target.State.Staging.Area);
                refused++;
                continue;
            }

            if (StagedIn(_target) is CollectionItem { Type: ItemType.Stream } stream)
                Assert.True(StreamValidator.IsMetadata(stream.Index!.AuxiliaryElements, isComplete: true));
            Verified(_target, _target);
            accepted++;
        }

        Assert.True(IsCovered(), $"{refused} refused, {accepted} accepted");

        bool IsCovered() => refused > 10 && accepted > 10;
    }

    [Theory]
    [MemberData(nameof(BusyKey.Types), MemberType = typeof(BusyKey))]
    public void Changed_expiry_needs_no_elements_and_a_replaced_value_has_no_patch(ItemType type)
    {
        Stage(type, size: 200);
        var sent = Current;
        Run("PEXPIRE {a}busy 5000");
        var patch = Encode(sent, Current);
        Append(_target, patch);

        Assert.InRange(patch.Length, 1, 50);
        Assert.Equal(Describe(Current), Describe(StagedIn(_target)));

        Run($"SET {{a}}busy {new string('x', 5_000)}");
        Assert.Null(ItemDiff.Between(sent, Current));
    }

    [Theory]
    [InlineData("SADD {a}busy other")]
    [InlineData("APPEND {a}busy other")]
    public void Patch_for_another_version_is_refused(string unsent)
    {
        Stage(unsent[0] == 'S' ? ItemType.Set : ItemType.String, size: 200);
        Run(unsent);

        Assert.EndsWith("'{a}busy' in database 0 does not match its patch", Append(_target, Encode(Current, Current)));
    }

    [Fact]
    public void Lock_that_a_patch_extends_stays_a_lock()
    {
        _source.Do("SET", BusyKey.Name, $"17 {LockValue.ClaimOf(Guid.Empty, "owner")}", "PX", "5000");
        var sent = Current;
        Begin(sent);
        Run("APPEND {a}busy s");

        Append(_target, Encode(sent, Current));

        Assert.Equal(Describe(Current), Describe(StagedIn(_target)));
        Assert.True(StagedIn(_target)!.IsLock);
    }

    [Fact]
    public void Patch_that_extends_a_string_beyond_the_heap_is_refused()
    {
        Stage(ItemType.String, size: 200);
        _target.LimitMemory(8 << 20);
        var extension = new PatchEdit { Kind = EditKind.Extend, Position = Current.Value.Length, Count = 500 << 20 };

        Assert.Contains("needs more memory", Append(_target, Encode(writer => writer.BeginPatch(0, Current, [extension]))));
        Assert.Null(_target.State.Staging.Area);
    }

    [Fact]
    public void Patch_is_unknown_below_level_6()
    {
        _target = TestLog.AtLevel(FeatureLevel.V5);
        Stage(ItemType.Set, size: 200);

        Assert.EndsWith("record kind 5 is unknown", Append(_target, Encode(Current, Current)));
    }

    [Fact]
    public void Groups_may_exchange_their_numbers()
    {
        Stage(ItemType.Stream, size: 100);
        foreach (var (first, second) in new[] { ("a", "b"), ("b", "a") })
        {
            var sent = Current;
            string[] commands = ["DESTROY {a}busy a", "DESTROY {a}busy b", $"CREATE {{a}}busy {first} 0", $"CREATE {{a}}busy {second} $"];
            foreach (var command in commands) Run($"XGROUP {command}");

            Append(_target, Encode(sent, Current, fragmentElements: 1));

            Assert.Equal(Describe(Current), Describe(StagedIn(_target)));
        }
    }

    [Fact]
    public void Comparison_of_a_queue_reads_only_its_changed_pages()
    {
        new BusyKey(ItemType.List, size: 50_000, _random).Fill(Run);
        var sent = (CollectionItem)Current;
        Run("LPOP {a}busy 3");
        Run("LSET {a}busy 30000 changed");
        Run("RPUSH {a}busy last");

        var gaps = TreeDiff.FindGaps(sent.Elements, ((CollectionItem)Current).Elements).ToList();

        Assert.Equal(3, gaps.Count);
        Assert.All(gaps, static gap => Assert.InRange(gap.OldCount + gap.Count, 1, Page.OnlyPageBytesMax / 2));
    }

    private static string Describe(Item? item) => $"{item!.ExpireAt} {SnapshotTests.Describe(item)}";

    private static Item? StagedIn(TestLog log) =>
        log.State.Staging.Area!.Databases.First.LookupForWrite(TestLog.Bytes(BusyKey.Name), timestamp: 0).Item;

    private static string Append(TestLog log, byte[] chunk) =>
        log.Do("STAGE", "APPEND", $"{log.State.Staging.Area!.Id}", $"{log.State.Staging.Area.Offset}", TestLog.Text(chunk));

    /// <summary>Returns a log that continues from a snapshot, which must be valid and equal to the state of another log.</summary>
    private static TestLog Verified(TestLog log, TestLog expected)
    {
        var verifier = SnapshotReader.Verifying(StateDigest.Of(expected.State));
        verifier.Append(TestStorage.Encode(log.State));
        verifier.Complete();
        return log.Copy();
    }

    private static byte[] Encode(Item sent, Item current, int fragmentElements = 1024) =>
        Encode(writer => writer.BeginPatch(0, current, ItemDiff.Between(sent, current)!.Value.Edits), fragmentElements);

    private static byte[] Encode(Action<RecordWriter> begin, int fragmentElements = 1024)
    {
        var records = new ArrayBufferWriter<byte>();
        var writer = new RecordWriter((record, _) => records.Write(record), fragmentElements);
        begin(writer);
        while (writer.HasFragments) writer.WriteFragment();
        return records.WrittenSpan.ToArray();
    }

    private PatchEdit Damage(PatchEdit edit) => _random.Below(24) switch
    {
        0 => edit with { Kind = (EditKind)_random.Below(12) },
        1 => edit with { Position = _random.Pick(0, edit.Position + 1, int.MaxValue, long.MaxValue) },
        2 => edit with { Count = _random.Pick(edit.Count + 1, 100, int.MaxValue, long.MaxValue) },
        3 => edit with { Key = Damage(edit.Key) },
        4 => edit with { Value = Damage(edit.Value) },
        5 => edit with { Kind = edit.Kind + (edit.Kind is EditKind.Put or EditKind.PutAuxiliary ? (byte)1 : (byte)0) },
        _ => edit,
    };

    private byte[] Damage(ReadOnlyMemory<byte> bytes)
    {
        var damaged = bytes.ToArray();
        if (damaged.Length == 0) return [1];
        damaged[_random.Below(damaged.Length)] ^= 1;
        return _random.OneIn(2) ? damaged : damaged[.._random.Below(damaged.Length)];
    }

    private BusyKey Stage(ItemType type, int size)
    {
        var key = new BusyKey(type, size, _random);
        key.Fill(Run);
        Begin(Current);
        return key;
    }

    private void Begin(Item item)
    {
        _target.Do("STAGE", "BEGIN", $"{_target.State.AppliedIndex.Value}", "REPLACE");
        var records = Encode(writer => writer.WriteHeader(0, item));
        Assert.Equal($"{records.Length}", Append(_target, records));
    }

    private void Change(BusyKey key, int commands)
    {
        for (; commands > 0; commands--, _source.Timestamp++) Run(key.NextChange());
    }

    private string Run(string command) => _source.Do(command.Split(' '));
}
