using System.Diagnostics;
using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// One thread that waits for many descriptors and lets their owners do what they can without waiting. Whatever takes long must be done
/// elsewhere: it would keep all others of this loop waiting.
/// </summary>
public class EventLoop : IDisposable
{
    /// <summary>Set in the environment of a test, a server does everything on Linux in the way of other operating systems.</summary>
    public const string PortableVariable = "AKKAKV_TEST_PORTABLE";

    private readonly Poller _poller;
    private readonly PriorityQueue<LoopMember, long> _timers = new();
    private List<LoopMember> _nextSlices = [];
    private List<LoopMember> _currentSlices = [];
    private (LoopMember? Member, uint Generation)[] _members = [];
    private readonly Stack<int> _freeSlots = new();
    private int _load;

    /// <summary>What was posted and not seen yet, the latest first.</summary>
    private LoopMember? _posted;

    /// <summary>1 while the thread may be waiting, so that a post must wake it.</summary>
    private int _isAsleep;

    private volatile bool _isStopping;
    private readonly Thread _thread;

    /// <param name="name">Of the thread.</param>
    /// <param name="isPortable">Waits in the way of other operating systems on Linux, too, so that it can be tested there.</param>
    public EventLoop(string name, bool isPortable = false)
    {
        IsNative = OperatingSystem.IsLinux() && !isPortable && !IsPortable;
        _poller = IsNative ? new EpollPoller() : new SelectPoller();
        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>See <see cref="PortableVariable"/>.</summary>
    public static bool IsPortable { get; } = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(PortableVariable));

    /// <summary>Members that were given to the loop and have not left it. Readable from any thread.</summary>
    public int Load => Volatile.Read(ref _load);

    /// <summary>
    /// Milliseconds, as <see cref="Environment.TickCount64"/> counts them, but exactly: that one is up to 4 ms behind, and a thread that
    /// went by it woke up to three times for one call.
    /// </summary>
    public static long Clock => Stopwatch.GetTimestamp() / (Stopwatch.Frequency / 1000);

    /// <summary>What <see cref="Clock"/> said when the loop last woke.</summary>
    public long Now { get; private set; } = Clock;

    /// <summary>How often the loop has looked for events: all that are handled in between wait for one another.</summary>
    public long Iterations { get; private set; }

    /// <summary>
    /// Several members are being told that they are ready, and <see cref="OnBatchDispatched"/> comes next. One may be told so at other
    /// times, too: of what TLS has deciphered.
    /// </summary>
    public bool IsDispatchingBatch { get; private set; }

    /// <summary>It uses the calls that only Linux has.</summary>
    internal bool IsNative { get; }

    /// <summary>Whether the caller is on the loop's thread.</summary>
    public bool IsCurrent => Thread.CurrentThread == _thread;

    /// <summary>Counts a member that is about to join. Callable from any thread.</summary>
    public void AddMember() => Interlocked.Increment(ref _load);

    /// <summary>Ends the thread when no member is left. Callable from any thread.</summary>
    public void Dispose()
    {
        _isStopping = true;
        Wake();
        GC.SuppressFinalize(this);
    }

    /// <summary>Ends the thread, and waits until it has ended. Not for the thread itself.</summary>
    /// <returns>False when it goes on after that time.</returns>
    public bool Stop(TimeSpan timeout)
    {
        Dispose();
        return _thread.Join(timeout);
    }

    /// <summary>Begins to wait for a member's socket.</summary>
    public void Register(LoopMember member, Socket socket, int interest)
    {
        if (_freeSlots.Count == 0)
            AddSlots();

        // Events that were fetched before a member left must not reach the one that takes its place.
        var slot = _freeSlots.Peek();
        var generation = _members[slot].Generation + 1;
        member.Key = ((ulong)generation << 32) | (uint)slot;
        _poller.Add(socket, member.Key, interest);
        _members[slot] = (member, generation);
        _freeSlots.Pop();
    }

    /// <summary>Waits for something else with a member's socket.</summary>
    public void SetInterest(LoopMember member, Socket socket, int interest) => _poller.Change(socket, member.Key, interest);

    /// <summary>Forgets a member's socket, which the member closes.</summary>
    public void Unregister(LoopMember member, Socket socket)
    {
        var slot = (int)(uint)member.Key;
        _poller.Remove(socket);
        _members[slot].Member = null;
        _freeSlots.Push(slot);
    }

    /// <summary>A member has nothing to do here any more.</summary>
    public void RemoveMember() => Interlocked.Decrement(ref _load);

    /// <summary>Calls a member at a time, or a little later. A call that is not wanted any more comes all the same.</summary>
    public void ScheduleTimer(LoopMember member, long time) => _timers.Enqueue(member, time);

    /// <summary>Calls a member when the others have had their turn.</summary>
    public void ScheduleSlice(LoopMember member) => _nextSlices.Add(member);

    /// <summary>Puts a member into the mail. It must not be there already.</summary>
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

    /// <summary>Several members were ready in this round, and all have been told; mail and times come next. It must not throw.</summary>
    protected virtual void OnBatchDispatched()
    {
    }

    /// <summary>The last thing that the thread does: nothing is called any more.</summary>
    protected virtual void OnStopped()
    {
    }

    private void AddSlots()
    {
        var oldLength = _members.Length;
        Array.Resize(ref _members, Math.Max(64, oldLength * 2));
        for (var slot = _members.Length - 1; slot >= oldLength; slot--)
            _freeSlots.Push(slot);
    }

    /// <summary>One write wakes the thread for all that was posted until it looks.</summary>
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
            // It woke by itself, and had nothing left to do.
        }
    }

    private void Run()
    {
        while (!_isStopping || Load > 0)
        {
            var count = Wait();
            Now = Clock;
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
        }

        OnStopped();
        _poller.Dispose();
    }

    private int Wait()
    {
        if (_nextSlices.Count > 0)
            return _poller.Wait(0);

        // Whoever posts after this looks sees that the thread must be woken.
        Interlocked.Exchange(ref _isAsleep, 1);
        var hasWork = Volatile.Read(ref _posted) is not null || _isStopping;
        var count = _poller.Wait(hasWork ? 0 : MillisecondsToNextTimer());
        Volatile.Write(ref _isAsleep, 0);
        return count;
    }

    private int MillisecondsToNextTimer() =>
        _timers.TryPeek(out _, out var time) ? (int)Math.Clamp(time - Clock, 0, int.MaxValue) : -1;

    private void Dispatch(ulong key, int ready)
    {
        if ((uint)key >= _members.Length)
            return; // Nobody's: the loop was woken.
        var (member, generation) = _members[(int)(uint)key];
        if (member is null || generation != (uint)(key >> 32))
            return;

        try
        {
            member.OnReady(ready);
        }
        catch (Exception failure)
        {
            member.OnFailure(failure);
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
            // From DeliverSignals on it may be in the mail again.
            (first, member.NextPosted) = (member.NextPosted, null);
            try
            {
                member.DeliverSignals();
            }
            catch (Exception failure)
            {
                member.OnFailure(failure);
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
                member.OnFailure(failure);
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
                member.OnFailure(failure);
            }
        }
    }
}
