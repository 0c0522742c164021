using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;

namespace AkkaKv.Core.Tests.State;

/// <summary>
/// Applies one random log to two replicas. One never stops; the other is replaced by its own snapshot at random points. The log has
/// commands, transactions, uploads and restores, which overlap each other.
/// </summary>
internal sealed class RandomHistory
{
    /// <summary>Only a few, because each database that exists makes every snapshot slower.</summary>
    private static readonly int[] UsedDatabases = [0, 1, 15];

    private readonly Random _random;
    private readonly RandomCommands _commands;
    private readonly TestLog _restarted;
    private TestRestore? _restore;
    private int _restoreOffset;
    private (byte[] Command, int Sent)? _upload;
    private string _last = "";

    public RandomHistory(int seed, int level = FeatureLevel.Current, string? group = null)
    {
        _random = new Random(seed);
        _commands = new RandomCommands(_random, group);
        (Steady, _restarted) = (TestLog.AtLevel(level), TestLog.AtLevel(level));
    }

    public TestLog Steady { get; }

    /// <summary>False to leave out restores.</summary>
    public bool Restores { get; init; } = true;

    /// <summary>Makes all values of the restarted replica cold.</summary>
    public ColdDisk? Disk
    {
        get => _restarted.Disk;
        init => _restarted.Disk = value;
    }

    /// <summary>The replies to the commits of restores.</summary>
    public List<string> Commits { get; } = [];

    public void Run(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            Steady.Timestamp = _restarted.Timestamp += _random.Next(500) == 0 ? 100_000_000 : _random.Next(3);
            switch (_random.Next(40))
            {
                case 0: Restart(); break;
                case 1 or 2: RunTransaction(); break;
                case 3: ContinueUpload(); break;
                case 4 or 5 when Restores: ContinueRestore(); break;
                default: Run(NextCommand(), NextDatabase()); break;
            }
        }

        Restart();
    }

    /// <summary>Describes the libraries, the loaded scripts and the script limit.</summary>
    public static string CodeOf(KeyValueState state) => string.Join('\n',
        new[] { SystemTables.Libraries, SystemTables.Functions, SystemTables.LoadedScripts, SystemTables.LongLimit }
            .Select(table => state.FindTable(table) is { } item ? SnapshotTests.Describe(item) : ""));

    public void Limit(MemoryLimits limits) =>
        Array.ForEach([Steady, _restarted], log => Assert.Equal("OK", log.RunInternal(writer => SetMemoryLimits.Write(writer, limits))));

    private string[] NextCommand() => _commands.Next(Steady.State.Level);

    private int NextDatabase() => _random.Next(12) == 0 ? _random.Pick(UsedDatabases) : 0;

    public string Run(string[] command, int database = 0)
    {
        _last = string.Join(' ', command);
        return Run(writer => RandomCommands.Write(writer, command, database));
    }

    private string Run(Action<OperationWriter> write)
    {
        var (expected, actual) = (Steady.RunEvenIfLarge(write), _restarted.RunEvenIfLarge(write));
        Assert.True(expected == actual, $"After a restart, '{_last}' replies {actual} instead of {expected}");
        Assert.True(Steady.State.Checksum == _restarted.State.Checksum, $"After a restart, '{_last}' has another cost");
        Assert.Equal(Steady.State.Tiers.OffloadableBytes, _restarted.State.Tiers.OffloadableBytes);
        Assert.Equal(Steady.State.TableOf(0)?.Expiries.OffloadableBytes ?? 0, _restarted.State.TableOf(0)?.Expiries.OffloadableBytes ?? 0);
        Assert.True(SizeOf(Steady.State) == SizeOf(_restarted.State), $"After a restart, '{_last}' leaves another memory size");
        return expected;
    }

    /// <summary>Stubs leave other slabs unused than their records do.</summary>
    private long SizeOf(KeyValueState state) => Disk is null ? state.MemoryBytes : state.StoredBytes;

    private void Restart()
    {
        var digest = StateDigest.Of(Steady.State);
        var verifier = SnapshotReader.Verifying(digest);
        verifier.Append(TestStorage.Encode(_restarted.State));
        verifier.Complete();
        _restarted.Reload();
        Assert.Null(digest.FindDifference(StateDigest.Of(_restarted.State)));
    }

    private void RunTransaction()
    {
        var queued = new OperationWriter();
        for (var i = _random.Next(4); i >= 0; i--) RandomCommands.Write(queued, NextCommand(), NextDatabase());
        var since = new LogIndex(Math.Max(0, Steady.State.AppliedIndex.Value - _random.Next(30)));
        var database = _random.Pick(UsedDatabases);
        _last = "EXEC";
        Run(writer =>
        {
            Transaction.Begin(writer, queued, watched: 1);
            Transaction.Watch(writer, "missing"u8, new WatchCondition(Transaction.Absent, since), database);
        });
    }

    private void ContinueUpload()
    {
        const int memory = Limits.OrdinaryMemoryBytesMax;
        if (_upload is null)
        {
            var command = new OperationWriter();
            RandomCommands.Write(command, NextCommand() is [not "EVAL", ..] next ? next : ["DEL", "str1"], NextDatabase());
            _upload = (command.Written.ToArray(), 0);
        }

        var (bytes, sent) = _upload.Value;
        var length = Math.Min(bytes.Length - sent, (bytes.Length + 1) / 2);
        (_upload, _last) = (length == 0 ? null : (bytes, sent + length), "an upload");
        var manifest =
            new UploadManifest(1, bytes.Length, Crc32C.Compute(bytes), 1, new LogIndex(1), WriteScope.AllKeys, TestLog.LargeLimits);
        if (length == 0) Run(writer => UploadCommit.Write(writer, manifest, []));
        else Run(writer => UploadChunk.Write(writer, 1, bytes.Length, memory, sent, bytes.AsSpan(sent, length)));
    }

    private void ContinueRestore()
    {
        if (_restore is null || Steady.State.Staging.Area is null) BeginRestore();
        else if (_restoreOffset == _restore.Records.Length) CommitRestore(_restore);
        else if (_random.Next(20) == 0) Run(["STAGE", _random.Pick(["RENEW", "END"]), $"{_restore.Id}"]);
        else _ = int.TryParse(Run(_restore.Append(_restoreOffset, 1 + _random.Next(_restore.Records.Length))), out _restoreOffset);
    }

    private void BeginRestore()
    {
        var (source, commands) = (TestLog.AtLevel(FeatureLevel.Current), new RandomCommands(_random));
        for (var count = _random.Next(40); count > 0; count--)
        {
            var command = commands.Next();
            source.RunEvenIfLarge(writer => RandomCommands.Write(writer, command, database: 0));
        }

        string[][] tail =
            [["FLUSHDB"], ["DEL", "str1"], ["SET", "str2", "1", "PXAT", "5"], ["SCRIPT", "LIMIT", "LONG"], ["FUNCTION", "FLUSH"]];
        var records = TestRestore.RecordsOf(
            source.State, fragmentElements: _random.Pick([1, 3, 1024]),
            [.. tail.Where(_ => _random.Next(3) == 0).Select(command => (_random.Pick(UsedDatabases), command))]);
        var mode = _random.Pick<string[]>([[], [], ["REPLACE"], ["REPLACEKEYS"]]);
        (_restore, _restoreOffset) = (new(Steady.State.AppliedIndex.Value, mode, records, _random.Next(4) == 0 ? ["HOLD"] : []), 0);
        if (mode is []) Run(["FLUSHALL"]);
        Run(_restore.Begin);
    }

    /// <summary>
    /// A restore is atomic, so it must have the effect that it would have had if all of it had run at the time of its commit.
    /// </summary>
    private void CommitRestore(TestRestore restore)
    {
        if (restore.Mode is []) Run(["FLUSHALL"]);
        if (Run(["STAGE", "RENEW", $"{restore.Id}"]) != "OK") return;
        var atOnce = Steady.Copy();
        var expected = (restore with { Id = long.MaxValue }).RunOn(atOnce);

        Commits.Add(Run(restore.Commit));
        Assert.Equal(expected[0] == '-', Commits[^1][0] == '-');
        Assert.Equal(CodeOf(atOnce.State), CodeOf(Steady.State));
        _restore = null;
    }
}
