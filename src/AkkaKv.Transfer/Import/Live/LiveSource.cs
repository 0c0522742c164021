using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>A number of keys, and how many of them have an expiry.</summary>
internal readonly record struct KeyCount(long Keys, long Expiring);

/// <summary>
/// Reads all keys, functions and search indexes of a running server as an ordinary client, with SCAN and DUMP. A key that changes meanwhile
/// is read as it was before or after the change.
/// </summary>
internal sealed class LiveSource(SourceConnection source, ImportSink sink)
{
    private const string KeysPerScan = "256";

    /// <summary>PEXPIRETIME, since Redis 7, is exact. PTTL is off by the time that its reply takes.</summary>
    private readonly bool _hasExpireTime = !source.Call("PEXPIRETIME", "akkakv").HasErrorPrefix("ERR");

    /// <summary>Returns the number of keys in each database that has any.</summary>
    public static Dictionary<int, KeyCount> CountKeys(SourceConnection source)
    {
        var counts = new Dictionary<int, KeyCount>();
        foreach (var line in source.Require("INFO", "keyspace").Text.Split('\n'))
        {
            if (line.Trim().Split([':', '=', ',']) is [['d', 'b', .. var number], "keys", var keys, .. var rest]
                && int.TryParse(number, CultureInfo.InvariantCulture, out var database)
                && long.TryParse(keys, CultureInfo.InvariantCulture, out var count))
            {
                var expiring = rest is ["expires", var digits, ..] && long.TryParse(digits, out var parsed) ? parsed : 0;
                counts[database] = new KeyCount(count, expiring);
            }
        }

        return counts;
    }

    /// <exception cref="IOException">The source fails or refuses a command.</exception>
    public void Load()
    {
        LoadIndexes();

        // Database 0 is always scanned: a Sentinel or a server that is loading reports no keys, but refuses SCAN.
        foreach (var database in CountKeys(source).Keys.Append(0).Distinct().Order())
        {
            if (database != 0)
                source.Require("SELECT", $"{database}");
            var cursor = "0";
            do
            {
                if (source.Require("SCAN", cursor, "COUNT", KeysPerScan).Items is not [var next, var keys])
                    throw new IOException($"The source {source.Address} sent an invalid reply to SCAN.");
                LoadKeys(database, keys.Items);
                cursor = next.Text;
            }
            while (cursor != "0");
        }

        LoadLibraries();
    }

    private void LoadKeys(int database, IReadOnlyList<RespValue> keys)
    {
        var dump = Arg.Of("DUMP");
        var expiry = Arg.Of(_hasExpireTime ? "PEXPIRETIME" : "PTTL");
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var replies = source.Pipeline(
            [.. keys.SelectMany(IEnumerable<ReadOnlyMemory<byte>[]> (key) => [[dump, key.Bytes], [expiry, key.Bytes]])]);
        for (var i = 0; i < keys.Count; i++)
        {
            var payload = replies[2 * i];
            var time = source.Require("to report an expiry", replies[(2 * i) + 1]).Integer;
            if (payload.IsNull || time == -2)
                continue; // The key has been deleted or has expired since SCAN.
            var key = new SourceKey(database, keys[i].Bytes, time < 0 ? Item.NoExpiry : _hasExpireTime ? time : now + time);
            if (payload.IsError || !TryAdd(key, payload.Bytes.Span))
                LoadWithoutDump(key);
        }
    }

    /// <summary>Reads a key for which the source refuses DUMP, or returns an encoding that is unknown here.</summary>
    private void LoadWithoutDump(SourceKey key)
    {
        var type = source.Require("TYPE", source.Call([Arg.Of("TYPE"), key.Name])).Text;
        if (type == "none")
            return;
        if (!PlainKeyReader.Supports(type))
            sink.Reject(key, $"has the type '{type}'");
        else if (new PlainKeyReader(source, key.Name).Read(type) is { } payload && !TryAdd(key, payload))
            sink.Reject(key, $"is a {type} that is invalid, is nested too deeply, or has a value of more than 512 MiB");
    }

    private bool TryAdd(SourceKey key, ReadOnlySpan<byte> payload)
    {
        if (!DumpFormat.HasValidChecksum(payload) || DumpFormat.ContentOf(payload, hasType: false) is not [var code, .. var content])
            return false;
        return DumpFormat.TypeOf(payload, Features.Current) is { } type && sink.Add(key, (DumpType)code, type, content, now: 0) is null;
    }

    private void LoadIndexes()
    {
        var names = source.Call("FT._LIST");
        if (names.IsError && !names.IsUnknownCommand())
            sink.Warnings.AddAboutIndex($"Search indexes were not imported, because {source.Address} refused FT._LIST: {names.Text}");
        foreach (var name in names.Items)
        {
            sink.Warnings.AddAboutIndex(ReportedIndex.Omissions);
            sink.AddIndex(ReportedIndex.Read(name.Bytes, source.Call([Arg.Of("FT.INFO"), name.Bytes])));
        }
    }

    private void LoadLibraries()
    {
        var libraries = source.Call("FUNCTION", "LIST", "WITHCODE");
        if (libraries.IsError && !libraries.IsUnknownCommand())
            sink.Warnings.Add($"Functions were not imported, because the source {source.Address} refused FUNCTION LIST: {libraries.Text}");
        foreach (var code in libraries.Items.Select(static library => library.Field("library_code")).OfType<RespValue>())
            sink.AddLibrary(code.Bytes);
    }
}
