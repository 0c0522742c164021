using System.Text;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Reads one key with the ordinary read commands of its type, and returns it as a DUMP payload.</summary>
internal sealed class PlainKeyReader(SourceConnection source, ReadOnlyMemory<byte> key)
{
    private const int ElementsPerRead = 512;

    /// <summary>The RDB version in which every encoding written here is valid.</summary>
    private const ushort Version = 12;

    private readonly DumpWriter _dump = new();

    /// <param name="type">A reply of TYPE.</param>
    public static bool Supports(string type) => type is "string" or "list" or "set" or "zset" or "hash" or "stream" or JsonType.ModuleName;

    /// <summary>Returns null if the key has been deleted meanwhile.</summary>
    /// <exception cref="IOException">The source refuses a command.</exception>
    public byte[]? Read(string type)
    {
        var exists = type switch
        {
            "string" => ReadString(),
            "list" => Write(DumpType.List, ReadList(), element => _dump.WriteString(element.Bytes.Span)),
            "set" => Write(DumpType.Set, Scan("SSCAN", step: 1), member => _dump.WriteString(member[0].Bytes.Span)),
            "zset" => Write(DumpType.SortedSet, Scan("ZSCAN", step: 2), WriteScoredMember),
            "hash" => ReadHash(),
            JsonType.ModuleName => ReadDocument(),
            _ => ReadStream(),
        };
        return exists ? _dump.Complete(Version).ToArray() : null;
    }

    private bool ReadString()
    {
        var value = Call("GET");
        _dump.WriteType(DumpType.String);
        _dump.WriteString(value.Bytes.Span);
        return !value.IsNull;
    }

    private bool ReadDocument()
    {
        var text = Call("JSON.GET");
        _dump.WriteType(DumpType.Module);
        _dump.WriteNumber((long)ModuleId.Of(JsonType.ModuleName, JsonType.TextVersion).Bits);
        var fields = new ModuleWriter(_dump);
        fields.WriteString(text.Bytes.Span);
        fields.End();
        return !text.IsNull;
    }

    private List<RespValue> ReadList()
    {
        var elements = new List<RespValue>();
        for (var start = 0; elements.Count == start; start += ElementsPerRead)
            elements.AddRange(Call("LRANGE", $"{start}", $"{start + ElementsPerRead - 1}").Items);
        return elements;
    }

    private bool ReadHash()
    {
        var fields = new List<(RespValue[] Pair, long ExpireAt)>();
        foreach (var chunk in Scan("HSCAN", step: 2).Chunk(ElementsPerRead))
        {
            // A server without expiring fields replies with an error, which has no items.
            var times = source.Call(
                [Arg.Of("HPEXPIRETIME"), key, Arg.Of("FIELDS"), Arg.Of(chunk.Length), .. chunk.Select(static pair => pair[0].Bytes)]);
            fields.AddRange(chunk.Select((pair, i) => (pair, i < times.Items.Count ? times.Items[i].Integer : -1)));
        }

        fields.RemoveAll(static field => field.ExpireAt == -2); // The field has expired since HSCAN.
        _dump.WriteType(DumpType.TimesAndHash);
        _dump.WriteInt64(1); // Times are stored as 1 + their distance from this base, and 0 means none.
        _dump.WriteNumber(fields.Count);
        foreach (var (pair, expireAt) in fields)
        {
            _dump.WriteNumber(Math.Max(0, expireAt));
            _dump.WriteString(pair[0].Bytes.Span);
            _dump.WriteString(pair[1].Bytes.Span);
        }

        return fields.Count > 0;
    }

    private bool ReadStream()
    {
        var info = source.Call(Arg.Command("XINFO", "STREAM", key, "FULL", "COUNT", 0));
        if (info is { IsError: true, Text: "ERR no such key" })
            return false;
        new StreamInfoEncoder(_dump).Write(source.Require($"XINFO STREAM {Arg.Quote(key.Span)}", info));
        return true;
    }

    private void WriteScoredMember(RespValue[] pair)
    {
        _dump.WriteString(pair[0].Bytes.Span);
        _dump.WriteInt64(BitConverter.DoubleToInt64Bits(FloatText.TryParse(pair[1].Bytes.Span, out var score) ? score : double.NaN));
    }

    private bool Write<T>(DumpType type, List<T> elements, Action<T> write)
    {
        _dump.WriteType(type);
        _dump.WriteNumber(elements.Count);
        elements.ForEach(write);
        return elements.Count > 0;
    }

    /// <summary>Returns each element once, although a scan may repeat it.</summary>
    private List<RespValue[]> Scan(string command, int step)
    {
        var elements = new Dictionary<string, RespValue[]>();
        var cursor = "0";
        do
        {
            if (Call(command, cursor, "COUNT", $"{ElementsPerRead}").Items is not [var next, var page] || page.Items.Count % step != 0)
                throw new IOException($"The source {source.Address} sent an invalid reply to {command}.");
            foreach (var element in page.Items.Chunk(step))
                elements[Encoding.Latin1.GetString(element[0].Bytes.Span)] = element;
            cursor = next.Text;
        }
        while (cursor != "0");
        return [.. elements.Values];
    }

    private RespValue Call(string command, params string[] arguments) =>
        source.Require($"{command} {Arg.Quote(key.Span)}", source.Call([Arg.Of(command), key, .. Arg.Command(arguments)]));
}
