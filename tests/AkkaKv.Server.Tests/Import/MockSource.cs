using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Import;

/// <summary>A scripted Redis on the loopback interface. Like Redis 5, it knows no HELLO.</summary>
internal sealed class MockSource : IDisposable
{
    public const long SnapshotOffset = 5000;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentBag<TcpClient> _clients = [];
    private readonly X509Certificate2? _certificate;
    private volatile Stream? _replica;
    private long _offset = SnapshotOffset;

    public MockSource(X509Certificate2? certificate = null)
    {
        _certificate = certificate;
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>Raw replies by command prefix. The longest matching prefix wins, and other commands are unknown.</summary>
    public ConcurrentDictionary<string, string> Replies { get; } = new()
    {
        ["INFO"] = SourceData.Bulk(""),
        ["SCAN"] = SourceData.List(SourceData.Bulk("0"), SourceData.List()),
        ["PTTL"] = ":-1\r\n",
        ["REPLCONF"] = "+OK\r\n",
        ["REPLCONF ACK"] = "",
    };

    public ConcurrentQueue<string> Received { get; } = [];

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public long Offset => Volatile.Read(ref _offset);

    public SourceAddress Address(string prefix = "redis://", Tls? tls = null, int timeoutSeconds = 90) =>
        SourceOptions.ParseUrl($"{prefix}127.0.0.1:{Port}", tls ?? new Tls(), TimeSpan.FromSeconds(timeoutSeconds));

    /// <summary>Makes several sources the shards of one cluster.</summary>
    public static void FormCluster(params MockSource[] shards)
    {
        var slots = SourceData.List([.. shards.Select((shard, i) => SourceData.List(
            $":{16384 * i / shards.Length}\r\n",
            $":{(16384 * (i + 1) / shards.Length) - 1}\r\n",
            SourceData.List(SourceData.Bulk("127.0.0.1"), $":{shard.Port}\r\n")))]);
        foreach (var shard in shards)
            (shard.Replies["INFO cluster"], shard.Replies["CLUSTER SLOTS"]) = (SourceData.Bulk("cluster_enabled:1"), slots);
    }

    /// <summary>Offers keys to SCAN and DUMP.</summary>
    public void Hold(params (string Key, string Value)[] keys)
    {
        Replies["INFO keyspace"] = SourceData.Bulk($"db0:keys={keys.Distinct().Count()},expires=0");
        Replies["SCAN"] = SourceData.List(SourceData.Bulk("0"), SourceData.List([.. keys.Select(static key => SourceData.Bulk(key.Key))]));
        foreach (var (key, value) in keys)
            Replies[$"DUMP {key}"] = SourceData.Dump(value);
    }

    /// <summary>Offers a snapshot to PSYNC.</summary>
    public void Offer(string rdb, bool isDiskless = false)
    {
        var mark = new string('m', 40);
        var transfer = isDiskless ? $"$EOF:{mark}\r\n{rdb}{mark}" : $"${rdb.Length}\r\n{rdb}";
        Replies["PSYNC"] = $"\n+FULLRESYNC id {SnapshotOffset}\r\n\n\n{transfer}";
        Advance(0);
    }

    /// <summary>Sends commands to the replica.</summary>
    public void Propagate(params string[] commands) => PropagateEncoded(SourceData.Requests(commands));

    public void PropagateEncoded(string requests)
    {
        var bytes = SourceData.Bytes(requests);
        Advance(bytes.Length);
        _replica!.Write(bytes);
    }

    /// <summary>Moves the offset that INFO reports.</summary>
    public void Advance(int bytes) =>
        Replies["INFO replication"] = SourceData.Bulk($"master_replid:id\r\nmaster_repl_offset:{Interlocked.Add(ref _offset, bytes)}");

    public void Disconnect()
    {
        foreach (var client in _clients)
            client.Dispose();
    }

    public void Dispose()
    {
        _listener.Dispose();
        Disconnect();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            var client = await _listener.AcceptTcpClientAsync();
            _clients.Add(client);
            new Thread(() => Serve(client)) { IsBackground = true }.Start();
        }
    }

    private void Serve(TcpClient client)
    {
        try
        {
            using Stream stream = _certificate is null ? client.GetStream() : new SslStream(client.GetStream());
            (stream as SslStream)?.AuthenticateAsServer(_certificate!);
            for (var reader = new InputBuffer(stream); ;)
            {
                while (reader.Peek() == '\n')
                    reader.ReadByte();
                var command = string.Join(' ', reader.ReadCommand().Select(static argument => Encoding.Latin1.GetString(argument.Span)));
                Received.Enqueue(command);
                if (command.StartsWith("PSYNC", StringComparison.Ordinal))
                    _replica = stream;
                var reply = Replies.Where(pair => command.StartsWith(pair.Key, StringComparison.Ordinal))
                    .OrderBy(static pair => pair.Key.Length).LastOrDefault().Value;
                stream.Write(SourceData.Bytes(reply ?? $"-ERR unknown command {command}\r\n"));
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException or InvalidOperationException or AuthenticationException)
        {
            // The connection has ended.
        }
    }
}
