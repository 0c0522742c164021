using System.Diagnostics;
using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// A thread that polls many sockets and calls their <see cref="LoopMember"/>s. Callbacks must not block or run for long, because that would
/// stall every other member of the loop.
/// </summary>
internal class EventLoop : IDisposable
{
    private const long NotBusy = long.MaxValue;

    private readonly Poller _poller;
    private readonly TimeProvider _time;
    private readonly PriorityQueue<LoopMember, long> _timers = new();
    private List<LoopMember> _nextSlices = [];
    private List<LoopMember> _currentSlices = [];
    private (LoopMember? Member, uint Generation)[] _members = [];
    private readonly Stack<int> _freeIndexes = new();
    private int _load;

    /// <summary>A lock-free stack of the members that have pending signals, newest first.</summary>
    private LoopMember? _posted;

    /// <summary>1 while the thread may be blocked in the poller, in which case a post must wake it.</summary>
    private int _isAsleep;

    /// <summary>The time at the start of the current iteration; <see cref="NotBusy"/> while the thread polls.</summary>
    private long _busySince = NotBusy;

    private volatile bool _isStopping;
    private readonly Thread _thread;

    /// <param name="name">The thread's name.</param>
    /// <param name="isPortable">Uses the portable poller even on Linux, so that it can be tested there.</param>
    /// <param name="time">The source of <see cref="Now"/> and of the timers; null for <see cref="Clock"/>.</param>
    public EventLoop(string name, bool isPortable = false, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        Now = _time.GetMilliseconds();
        IsNative = !isPortable && !IsPortable;
        _poller = IsNative ? new EpollPoller() : new SelectPoller();
        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>Whether new loops use the poller for other operating systems, which a test can request on Linux.</summary>
    public static bool IsPortable { get; set; } =
        !OperatingSystem.IsLinux() || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("AKKAKV_TEST_PORTABLE"));

    /// <summary>The number of members assigned to this loop. Readable from any thread.</summary>
    public int Load => Volatile.Read(ref _load);

    /// <summary>
    /// Monotonic time in milliseconds. <see cref="Environment.TickCount64"/> lags by up to 4 ms, which would wake the thread several times
    /// per timer.
    /// </summary>
    public static long Clock => Stopwatch.GetTimestamp() / (Stopwatch.Frequency / 1000);

    /// <summary>The time in milliseconds when the loop last woke up.</summary>
    public long Now { get; private set; }

    /// <summary>How long the loop has been running callbacks without polling; zero while it waits. Readable from any thread.</summary>
    public TimeSpan BusyFor => TimeSpan.FromMilliseconds(Math.Max(0, _time.GetMilliseconds() - Volatile.Read(ref _busySince)));

    /// <summary>The number of times the loop has polled. Events in the same iteration are handled one after another.</summary>
    public long Iterations { get; private set; }

    /// <summary>
    /// True while the loop dispatches a batch of two or more events; <see cref="OnBatchDispatched"/> follows. Members can also be notified
    /// outside a batch, for example about data that TLS has already decrypted.
    /// </summary>
    public bool IsDispatchingBatch { get; private set; }

    /// <summary>Called on the loop's thread when the heap has run out. The loop continues, so that its members can be closed.</summary>
    public Action<Exception>? OnOutOfMemory { get; set; }

    /// <summary>True if the loop uses Linux system calls directly.</summary>
    internal bool IsNative { get; }

    /// <summary>Whether the caller is on the loop's thread.</summary>
    public bool IsCurrent => Thread.CurrentThread == _thread;

    /// <summary>Adds a member that is about to register to <see cref="Load"/>. Callable from any thread.</summary>
    public void AddMember() => Interlocked.Increment(ref _load);

    /// <summary>Stops the thread once no members remain. Callable from any thread.</summary>
    public void Dispose()
    {
        _isStopping = true;
        Wake();
        GC.SuppressFinalize(this);
    }

    /// <summary>Stops the thread and waits for it to exit. Must not be called on the loop's thread.</summary>
    /// <returns>False if the thread is still running after the timeout.</returns>
    public bool Stop(TimeSpan timeout)
    {
        Dispose();
        return _thread.Join(timeout);
    }

    /// <summary>Starts polling a member's socket.</summary>
    public void Register(LoopMember member, Socket socket, int interest)
    {
        if (_freeIndexes.Count == 0)
            AddIndexes();

        // The generation prevents events fetched for a previous member from reaching the member that reuses its index.
        var index = _freeIndexes.Peek();
        var generation = _members[index].Generation + 1;
        member.Key = ((ulong)generation << 32) | (uint)index;
        _poller.Add(socket, member.Key, interest);
        _members[index] = (member, generation);
        _freeIndexes.Pop();
    }

    /// <summary>Changes the events that are polled for a member's socket.</summary>
    public void SetInterest(LoopMember member, Socket socket, int interest) => _poller.Change(socket, member.Key, interest);

    /// <summary>Stops polling a member's socket. The member must close the socket itself.</summary>
    public void Unregister(LoopMember member, Socket socket)
    {
        var index = (int)(uint)member.Key;
        _poller.Remove(socket);
        _members[index].Member = null;
        _freeIndexes.Push(index);
    }

    /// <summary>Removes a finished member from <see cref="Load"/>.</summary>
    public void RemoveMember() => Interlocked.Decrement(ref _load);

    /// <summary>
    /// Calls <see cref="LoopMember.OnTimer"/> at or shortly after <paramref name="time"/>. Timers cannot be cancelled, so members must
    /// ignore stale ones.
    /// </summary>
    public void ScheduleTimer(LoopMember member, long time) => _timers.Enqueue(member, time);

    /// <summary>Calls <see cref="LoopMember.OnTimeSlice"/> after the other members have run.</summary>
    public void ScheduleSlice(LoopMember member) => _nextSlices.Add(member);

    /// <summary>Queues a member that has pending signals. The member must not already be queued.</summary>
    public void EnqueuePosted(LoopMember member)
    {
        var head = Volatile.Read(ref _posted);
        while (true)
        {
            member.NextPosted = head;
            var found = Interlocked.CompareExchange(ref _posted, member, head);
            if (found == head)
                break;
            head = found;
        }

        Wake();
    }

    /// <summary>Called after a batch of two or more events, before signals and timers are processed. Must not throw.</summary>
    protected virtual void OnBatchDispatched()
    {
    }

    /// <summary>Called on the loop's thread just before it exits. No callback follows.</summary>
    protected virtual void OnStopped()
    {
    }

    private void AddIndexes()
    {
        var oldLength = _members.Length;
        Array.Resize(ref _members, Math.Max(64, oldLength * 2));
        for (var index = _members.Length - 1; index >= oldLength; index--)
            _freeIndexes.Push(index);
    }

    /// <summary>Wakes the thread if it may be blocked. One wake-up covers all posts until the thread waits again.</summary>
    private void Wake()
    {
        if (Interlocked.CompareExchange(ref _isAsleep, 0, 1) != 1)
            return;

        try
        {
            _poller.Wake();
        }
        catch (ObjectDisposedException)
        {
            // The thread woke up on its own and has already exited.
        }
    }

    private void Run()
    {
        while (!_isStopping || Load > 0)
        {
            try
            {
                RunOnce();
            }
            catch (OutOfMemoryException failure) when (OnOutOfMemory is { } report)
            {
                report(failure);
            }
        }

        OnStopped();
        _poller.Dispose();
    }

    private void RunOnce()
    {
        var count = Wait();
        Now = _time.GetMilliseconds();
        Volatile.Write(ref _busySince, Now);
        Iterations++;
        IsDispatchingBatch = count > 1;
        for (var i = 0; i < count; i++)
        {
            var ready = _poller.GetEvent(i, out var key);
            Dispatch(key, ready);
        }

        if (IsDispatchingBatch)
        {
            IsDispatchingBatch = false;
            OnBatchDispatched();
        }

        DispatchSignals();
        RunTimeSlices();
        RunTimers();
        Volatile.Write(ref _busySince, NotBusy);
    }

    private void Fail(LoopMember member, Exception failure)
    {
        if (failure is OutOfMemoryException)
            OnOutOfMemory?.Invoke(failure);
        member.OnFailure(failure);
    }

    private int Wait()
    {
        if (_nextSlices.Count > 0)
            return _poller.Wait(0);

        // Set the flag before checking for work, so that any later post sees it and wakes the thread.
        Interlocked.Exchange(ref _isAsleep, 1);
        var hasWork = Volatile.Read(ref _posted) is not null || _isStopping;
        var count = _poller.Wait(hasWork ? 0 : MillisecondsToNextTimer());
        Volatile.Write(ref _isAsleep, 0);
        return count;
    }

    private int MillisecondsToNextTimer() =>
        _timers.TryPeek(out _, out var time) ? (int)Math.Clamp(time - _time.GetMilliseconds(), 0, int.MaxValue) : -1;

    private void Dispatch(ulong key, int ready)
    {
        if ((uint)key >= _members.Length)
            return; // The wake-up event.
        var (member, generation) = _members[(int)(uint)key];
        if (member is null || generation != (uint)(key >> 32))
            return;

        try
        {
            member.OnReady(ready);
        }
        catch (Exception failure)
        {
            Fail(member, failure);
        }
    }

    private void DispatchSignals()
    {
        if (Volatile.Read(ref _posted) is null)
            return;

        var next = Interlocked.Exchange(ref _posted, null);
        LoopMember? first = null;
        while (next is not null)
            (next.NextPosted, next, first) = (first, next.NextPosted, next);

        while (first is { } member)
        {
            // Unlink first: once DeliverSignals starts, another thread may queue the member again.
            (first, member.NextPosted) = (member.NextPosted, null);
            try
            {
                member.DeliverSignals();
            }
            catch (Exception failure)
            {
                Fail(member, failure);
            }
        }
    }

    private void RunTimeSlices()
    {
        (_currentSlices, _nextSlices) = (_nextSlices, _currentSlices);
        foreach (var member in _currentSlices)
        {
            try
            {
                member.OnTimeSlice();
            }
            catch (Exception failure)
            {
                Fail(member, failure);
            }
        }

        _currentSlices.Clear();
    }

    private void RunTimers()
    {
        while (_timers.TryPeek(out var member, out var time) && time <= Now)
        {
            _timers.Dequeue();
            try
            {
                member.OnTimer();
            }
            catch (Exception failure)
            {
                Fail(member, failure);
            }
        }
    }
}
