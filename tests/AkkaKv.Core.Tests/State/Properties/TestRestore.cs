using System.Buffers;
using AkkaKv.Core.Access;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;

namespace AkkaKv.Core.Tests.State;

/// <summary>The commands of one restore, as its client sends them.</summary>
/// <param name="Mode">The options of STAGE BEGIN.</param>
/// <param name="Records">The stream that fills the area.</param>
internal sealed record TestRestore(long Id, string[] Mode, byte[] Records, params string[] CommitOptions)
{
    public string[] Begin => ["STAGE", "BEGIN", $"{Id}", .. Mode];

    public string[] Commit => ["STAGE", "COMMIT", $"{Id}", $"{Records.Length}", $"{Crc32C.Compute(Records)}", .. CommitOptions];

    /// <summary>Returns the restore that replaces everything, users included, with a backup of a state.</summary>
    public static TestRestore Of(KeyValueState state) => new(
        1, ["REPLACE"], RecordsOf(state),
        state.Users is { } users ? ["USERS", TestLog.Text(UserArgument.Encode(users, Features.Current))] : []);

    /// <summary>Sends everything but the commit.</summary>
    public TestRestore StageIn(TestLog store)
    {
        const int ChunkBytes = 100_000;
        store.Do(Begin);
        for (var at = 0; at < Records.Length; at += ChunkBytes)
            store.Do(Append(at, Math.Min(ChunkBytes, Records.Length - at)));
        return this;
    }

    /// <summary>Returns the records for a backup of a state, followed by commands as an append-only file has them.</summary>
    public static byte[] RecordsOf(
        KeyValueState state, int fragmentElements = 1024, params IEnumerable<(int Database, string[] Command)> tail)
    {
        var records = new ArrayBufferWriter<byte>();
        var writer = new RecordWriter((record, _) => records.Write(record), fragmentElements);
        var backup = new SnapshotReader(loadsItems: false, writer.Write);
        backup.Append(TestStorage.Encode(state));
        backup.Complete();
        foreach (var (database, command) in tail)
            writer.Write(database, RandomCommands.Find(command)!, RandomCommands.ArgumentsOf(command));
        return records.WrittenSpan.ToArray();
    }

    public string[] Append(int offset, int length) =>
        ["STAGE", "APPEND", $"{Id}", $"{offset}", TestLog.Text(Records.AsSpan(offset, Math.Min(length, Records.Length - offset)))];

    /// <summary>Runs all commands without a pause. Returns the first error, or the reply to the commit.</summary>
    public string RunOn(TestLog store)
    {
        var reply = store.Do(Begin);
        for (var offset = 0; reply[0] != '-' && offset < Records.Length;)
        {
            reply = store.Do(Append(offset, 240 * 1024));
            _ = int.TryParse(reply, out offset);
        }

        return reply[0] == '-' ? reply : store.RunEvenIfLarge(writer => writer.Add(Commit));
    }
}
