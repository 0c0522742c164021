using System.Diagnostics;
using System.Net;
using HdrHistogram;

namespace AkkaKv.Verification.Load;

/// <summary>One thread of the load generator with its share of the connections.</summary>
internal sealed class LoadWorker : IDisposable
{
    private const int BufferBytes = 256 * 1024;
    private const int WaitMilliseconds = 20;
    private const long SlowestNanoseconds = 100_000_000_000;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    private readonly LoadOptions _options;
    private readonly KeyChooser _keys;
    private readonly List<LoadConnection> _connections = [];
    private readonly List<ILoadClient> _clients = [];
    private readonly Func<WireProtocol> _wires;
    private readonly long _begin;
    private readonly long _measureFrom;
    private readonly long _end;
    private readonly long _stallThreshold;
    private int _fillNext;
    private bool _isEnding;
    private double _issued;
    private int _nextClient;
    private bool _isRunning;
    private long _operations;

    public LoadWorker(LoadOptions options, Dataset data, Func<WireProtocol> wires, int index, int connections)
    {
        _options = options;
        _wires = wires;
        Data = data;
        _fillNext = data.Written + index;
        _keys = new KeyChooser(data.Keys, options.Distribution, index);
        var routes = options.Slots is null ? null : new SlotRoutes(options.Slots);
        Poll = new Native.Poll(connections * (routes?.ShardCount ?? 1));
        var wire = wires();
        Output = new byte[Math.Max(BufferBytes, 2 * wire.RequestBytesMax)];
        Input = new byte[Math.Max(BufferBytes, 2 * wire.RequestBytesMax)];
        for (var i = 0; i < connections; i++)
        {
            var number = (i * options.Threads) + index;
            _clients.Add(routes is null
                ? Connect(options.Servers[number % options.Servers.Length], owner: null)
                : new ClusterLoadClient(this, routes, wire, number, options.Depth));
        }

        _begin = Now;
        _measureFrom = _begin + (options.IsFill ? 0 : Ticks(options.WarmUp));
        _end = options.IsFill ? long.MaxValue : _measureFrom + Ticks(options.Duration);
        _stallThreshold = Ticks(options.StallThreshold);
    }

    public static long Now => Stopwatch.GetTimestamp();

    public Dataset Data { get; }

    public Native.Poll Poll { get; }

    public byte[] Output { get; }

    public byte[] Input { get; }

    /// <summary>Write latencies in nanoseconds.</summary>
    public LongHistogram Puts { get; } = new(SlowestNanoseconds, 3);

    /// <summary>Read latencies in nanoseconds.</summary>
    public LongHistogram Gets { get; } = new(SlowestNanoseconds, 3);

    public Dictionary<string, long> Problems { get; } = [];

    public List<LoadStall> Stalls { get; } = [];

    /// <summary>The number of replies so far, including those during warm-up. Read by another thread.</summary>
    public long Operations => Volatile.Read(ref _operations);

    /// <summary>Sends requests until the run ends, then waits for the outstanding replies.</summary>
    public void Run()
    {
        _isRunning = true;
        foreach (var connection in _connections)
            connection.Begin();
        if (_options.Rate == 0)
            _clients.ForEach(static client => client.Issue(client.Free, Now));

        while (!_isEnding)
        {
            PollOnce();
            _isEnding |= Now >= _end || _clients.TrueForAll(client => client.IsClosed)
                || (_options.IsFill && _fillNext >= Data.Keys);
        }

        var limit = Now + Ticks(DrainTimeout);
        while (_connections.Exists(connection => connection.InFlight > 0) && Now < limit)
            PollOnce();
        foreach (var connection in _connections)
        {
            if (connection.InFlight > 0)
                RecordProblem("No reply arrived", connection.InFlight);
        }
    }

    /// <summary>Opens a connection. A cluster client also does so during the run, when it is redirected to a new shard.</summary>
    public LoadConnection Connect(IPEndPoint server, ClusterLoadClient? owner)
    {
        var connection = new LoadConnection(this, server, _wires(), _connections.Count, _options.Depth, owner);
        _connections.Add(connection);
        Poll.Watch(connection.Handle, connection.Number);
        if (_isRunning)
            connection.Begin();
        return connection;
    }

    public bool TryNext(out int key, out bool isPut)
    {
        isPut = _options.IsFill || _keys.NextBool(_options.PutPercent);
        if (!_options.IsFill)
        {
            key = _keys.Next();
            return !_isEnding;
        }

        key = _fillNext;
        _fillNext = Math.Min(Data.Keys, key + _options.Threads);
        return key < Data.Keys;
    }

    public void RecordReply(bool isPut, long start, long now, string? problem)
    {
        Volatile.Write(ref _operations, _operations + 1);
        if (problem is not null)
        {
            RecordProblem(problem, 1);
            return;
        }

        if (now < _measureFrom || now >= _end)
            return;

        var elapsed = now - start;
        (isPut ? Puts : Gets).RecordValue(Math.Min(Nanoseconds(elapsed), SlowestNanoseconds));
        if (elapsed > _stallThreshold)
            RecordStall(start, now);
    }

    public void RecordProblem(string text, int count) =>
        Problems[text] = Problems.TryGetValue(text, out var before) ? before + count : count;

    public void Dispose()
    {
        foreach (var connection in _connections)
            connection.Dispose();
        Poll.Dispose();
    }

    private void PollOnce()
    {
        var ready = Poll.Wait(_options.Rate > 0 ? 1 : WaitMilliseconds);
        for (var i = 0; i < ready; i++)
        {
            var (number, events) = Poll.Event(i);
            var connection = _connections[number];
            if ((events & Native.Out) != 0)
                connection.Flush();
            if ((events & ~Native.Out) != 0)
                connection.Receive();
            if (_options.Rate == 0 && !_isEnding && connection.Client.Free >= (_options.IsBatched ? _options.Depth : 1))
                connection.Client.Issue(connection.Client.Free, Now);
        }

        if (_options.Rate > 0 && !_isEnding)
            IssueScheduled();
    }

    /// <summary>
    /// Sends the scheduled requests. Latency counts from the scheduled time even if no connection was free, to avoid coordinated omission.
    /// </summary>
    private void IssueScheduled()
    {
        var interval = (double)Stopwatch.Frequency * _options.Threads / _options.Rate;
        var due = (Now - _begin) / interval;
        var busy = 0;
        while (busy < _clients.Count && _issued < due)
        {
            // Use the connections round-robin. Requests on one connection would arrive as a batch, which is cheaper for the server.
            _nextClient = (_nextClient + 1) % _clients.Count;
            var client = _clients[_nextClient];
            if (client.Free > 0)
            {
                client.Issue(1, _begin + (long)(_issued++ * interval));
                busy = 0;
            }
            else
            {
                busy++;
            }
        }
    }

    private void RecordStall(long start, long now)
    {
        var from = Stopwatch.GetElapsedTime(_begin, start);
        var to = Stopwatch.GetElapsedTime(_begin, now);
        if (Stalls.Count > 0 && from <= Stalls[^1].To)
            Stalls[^1] = Stalls[^1].With(from, to);
        else
            Stalls.Add(new LoadStall(from, to, to - from, 1));
    }

    private static long Ticks(TimeSpan time) => (long)(time.TotalSeconds * Stopwatch.Frequency);

    private static long Nanoseconds(long ticks) => (long)(ticks * (1e9 / Stopwatch.Frequency));
}

/// <summary>A period in which requests exceeded the stall threshold.</summary>
/// <param name="From">The time when the first of them was sent, since the start of the run.</param>
/// <param name="To">The time when the last of them completed.</param>
/// <param name="Slowest">The highest latency.</param>
/// <param name="Requests">The number of slow requests.</param>
internal sealed record LoadStall(TimeSpan From, TimeSpan To, TimeSpan Slowest, int Requests)
{
    public LoadStall With(TimeSpan from, TimeSpan to) => new(
        from < From ? from : From, to > To ? to : To, to - from > Slowest ? to - from : Slowest, Requests + 1);
}
