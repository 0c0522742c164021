using System.Buffers;
using System.Text;
using AkkaKv.Compatibility.Tests.Servers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Sends the keys of a backup to a staging area. Unlike <c>restore</c>, it can pause in the middle of a record.</summary>
internal sealed class StagedData
{
    private const int ChunkBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _records = new();
    private readonly RespClient _client;
    private readonly string _id;

    /// <summary>An offset inside the second fragment of a collection.</summary>
    private int _middle;
    private int _sent;

    /// <summary>Opens an area that replaces the store's data.</summary>
    public StagedData(RespClient client, int id, string backup, string mode = "REPLACE")
    {
        (_client, _id) = (client, $"{id}");
        var writer = new RecordWriter((record, _) =>
        {
            if ((RecordKind)record[RecordFormat.LengthBytes] == RecordKind.Elements) _middle = _records.WrittenCount + (record.Length / 2);
            _records.Write(record);
        })
        {
            Level = Fixture.Load(backup).Level,
        };
        var reader = new SnapshotReader(loadsItems: false, writer.Write);
        reader.Append(File.ReadAllBytes(backup));
        reader.Complete();
        var command = new OwnedRequest("RPUSH", RespClient.Encode(["staged-by-a-command", _id]));
        writer.Write(database: 2, OperationTable.Named("rpush"), command.Arguments);
        client.Require("STAGE", "BEGIN", _id, mode);
    }

    public void SendUpToTheMiddleOfACollection() => SendUpTo(_middle);

    /// <summary>Sends the remaining records, and commits them.</summary>
    public void Commit(params string[] options)
    {
        SendUpTo(_records.WrittenCount);
        _client.Require(["STAGE", "COMMIT", _id, $"{_sent}", $"{Crc32C.Compute(_records.WrittenSpan)}", .. options]);
    }

    private void SendUpTo(int end)
    {
        while (_sent < end)
        {
            var chunk = Encoding.Latin1.GetString(_records.WrittenSpan[_sent..Math.Min(end, _sent + ChunkBytes)]);
            _sent = (int)_client.Require("STAGE", "APPEND", _id, $"{_sent}", chunk).Integer;
        }
    }
}
