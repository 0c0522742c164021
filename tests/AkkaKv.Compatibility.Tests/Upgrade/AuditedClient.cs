using System.Net.Sockets;
using AkkaKv.Resp;

namespace AkkaKv.Compatibility.Tests.Upgrade;

/// <summary>Writes continuously, moves to the next server when one fails, and remembers everything that was acknowledged.</summary>
internal sealed class AuditedClient : IDisposable
{
    /// <summary>Stores and returns a value that depends on the random seed and on the wording of an error.</summary>
    private const string Script = """
        local value = math.random(1e9) .. redis.call('SRANDMEMBER', KEYS[2]) .. redis.pcall('LPUSH', KEYS[2], 1).err
        redis.call('HSET', KEYS[1], ARGV[1], value)
        return value
        """;

    private readonly MixedBuildCluster _cluster;
    private readonly string _counter, _members, _ledger;
    private readonly HashSet<string> _drawn = [];
    private readonly Dictionary<string, string> _stored = [];
    private readonly SemaphoreSlim _roundLock = new(1);
    private readonly Task _writer;
    private volatile bool _isStopping;
    private int _server;
    private long _rounds, _count, _increments, _uncertain;

    public AuditedClient(MixedBuildCluster cluster, int server)
    {
        (_cluster, _server) = (cluster, server);
        (_counter, _members, _ledger) = ($"audit:{server}:counter", $"audit:{server}:members", $"audit:{server}:ledger");
        using (var client = cluster[server].Connect())
            client.Require(["SADD", _members, .. Enumerable.Range(0, 1000).Select(static i => $"initial-{i}")]);
        _writer = Task.Factory.StartNew(Write, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public long Increments => Interlocked.Read(ref _increments);

    /// <summary>Waits until this many more increments are acknowledged.</summary>
    public void AwaitProgress(int increments)
    {
        var target = Increments + increments;
        SpinWait.SpinUntil(() => Increments >= target || _writer.IsCompleted, Wait.Timeout);
        if (_writer.IsCompleted) _writer.GetAwaiter().GetResult();
        Assert.True(Increments >= target, "Writes did not resume.");
    }

    public void Pause() => _roundLock.Wait();

    public void Resume() => _roundLock.Release();

    /// <summary>Checks that a server has every acknowledged write, and none twice. The client must be paused.</summary>
    public void Audit(RawClient server)
    {
        Assert.InRange(server.Require("INCRBY", _counter, "0").Integer, Math.Max(_count, _increments), _increments + _uncertain);
        Assert.DoesNotContain(server.Require("SMEMBERS", _members).Items, member => _drawn.Contains(member.Text));
        var ledger = server.Require("HGETALL", _ledger).Items.Chunk(2).ToDictionary(pair => pair[0].Text, pair => pair[1].Text);
        Assert.All(_stored, acknowledged => Assert.Equal(acknowledged.Value, ledger.GetValueOrDefault(acknowledged.Key)));
    }

    public void Dispose()
    {
        _isStopping = true;
        Task.WaitAny(_writer);
        _roundLock.Dispose();
    }

    private void Write()
    {
        while (!_isStopping)
        {
            try
            {
                using var client = _cluster[_server].Connect();
                while (!_isStopping && WriteRound(client)) Thread.Sleep(2);
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // The server is down. WriteRound has counted the request in flight as uncertain.
            }

            _server = (_server % _cluster.Servers.Count) + 1;
            Thread.Sleep(20);
        }
    }

    private bool WriteRound(RawClient client)
    {
        _roundLock.Wait();
        try
        {
            var round = $"{++_rounds}";
            _uncertain++;

            // Below level 3, the failing LPUSH changes which member the SPOP after it draws.
            var replies = client.Pipeline([
                ["INCR", _counter], ["SADD", _members, round], ["LPUSH", _members, "1"], ["SPOP", _members],
                ["EVAL", Script, "2", _ledger, _members, round]]);
            if (replies[3].Kind is not (RespKind.Error or RespKind.Null)) Assert.True(_drawn.Add(replies[3].Text), "Drew a member twice.");
            if (!replies[4].IsError) _stored.Add(round, replies[4].Text);
            if (replies[0].IsError) return false;
            Assert.True(replies[0].Integer > _count, $"The counter went from {_count} to {replies[0].Integer}.");
            _count = replies[0].Integer;
            _uncertain--;
            Interlocked.Increment(ref _increments);
            return true;
        }
        finally
        {
            _roundLock.Release();
        }
    }
}
