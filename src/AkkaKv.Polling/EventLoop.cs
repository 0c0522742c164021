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
    private readonly PriorityQueue<LoopMember, long> _times = new();
    private List<LoopMember> _again = [];
    private List<LoopMember> _turns = [];
    private (LoopMember? Member, uint Generation)[] _members = [];
    private readonly Stack<int> _free = new();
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
    public long Rounds { get; private set; }

    /// <summary>
    /// Several members are being told that they are ready, and <see cref="AfterEvents"/> comes next. One may be told so at other times,
    /// too: of what TLS has deciphered.
    /// </summary>
    public bool IsAmongEvents { get; private set; }

    /// <summary>It uses the calls that only Linux has.</summary>
    internal bool IsNative { get; }

    /// <summary>Whether the caller is on the loop's thread.</summary>
    public bool IsCurrent => Thread.CurrentThread == _thread;

    /// <summary>Counts a member that is about to join. Callable from any thread.</summary>
    public void Expect() => Interlocked.Increment(ref _load);

    /// <summary>Ends the thread when no member is left. Callable from any thread.</summary>
    public void Dispose()
    {
        _isStopping = true;
        Wake();
        GC.SuppressFinalize(this);
    }

    /// <summary>Ends the thread, and waits until it has ended. Not for the thread itself.</summary>
    /// <returns>False when it goes on after that time.</returns>
    public bool End(TimeSpan limit)
    {
        Dispose();
        return _thread.Join(limit);
    }

    /// <summary>Begins to wait for a member's socket.</summary>
    public void Join(LoopMember member, Socket socket, int interest)
    {
        if (_free.Count == 0)
            AddSlots();

        // Events that were fetched before a member left must not reach the one that takes its place.
        var slot = _free.Peek();
        var generation = _members[slot].Generation + 1;
        member.Key = ((ulong)generation << 32) | (uint)slot;
        _poller.Add(socket, member.Key, interest);
        _members[slot] = (member, generation);
        _free.Pop();
    }

    /// <summary>Waits for something else with a member's socket.</summary>
    public void Watch(LoopMember member, Socket socket, int interest) => _poller.Change(socket, member.Key, interest);

    /// <summary>Forgets a member's socket, which the member closes.</summary>
    public void Forget(LoopMember member, Socket socket)
    {
        var slot = (int)(uint)member.Key;
        _poller.Remove(socket);
        _members[slot].Member = null;
        _free.Push(slot);
    }

    /// <summary>A member has nothing to do here any more.</summary>
    public void Leave() => Interlocked.Decrement(ref _load);

    /// <summary>Calls a member at a time, or a little later. A call that is not wanted any more comes all the same.</summary>
    public void CallAt(LoopMember member, long time) => _times.Enqueue(member, time);

    /// <summary>Calls a member when the others have had their turn.</summary>
    public void CallAgain(LoopMember member) => _again.Add(member);

    /// <summary>Puts a member into the mail. It must not be there already.</summary>
    public void Deliver(LoopMember member)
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
    protected virtual void AfterEvents()
    {
    }

    /// <summary>The last thing that the thread does: nothing is called any more.</summary>
    protected virtual void OnEnd()
    {
    }

    private void AddSlots()
    {
        var former = _members.Length;
        Array.Resize(ref _members, Math.Max(64, former * 2));
        for (var slot = _members.Length - 1; slot >= former; slot--)
            _free.Push(slot);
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
            Rounds++;
            IsAmongEvents = count > 1;
            for (var i = 0; i < count; i++)
            {
                var ready = _poller.Event(i, out var key);
                Dispatch(key, ready);
            }

            if (IsAmongEvents)
            {
                IsAmongEvents = false;
                AfterEvents();
            }

            ReadMail();
            CallTurns();
            CallTimes();
        }

        OnEnd();
        _poller.Dispose();
    }

    private int Wait()
    {
        if (_again.Count > 0)
            return _poller.Wait(0);

        // Whoever posts after this looks sees that the thread must be woken.
        Interlocked.Exchange(ref _isAsleep, 1);
        var hasWork = Volatile.Read(ref _posted) is not null || _isStopping;
        var count = _poller.Wait(hasWork ? 0 : UntilNextTime());
        Volatile.Write(ref _isAsleep, 0);
        return count;
    }

    private int UntilNextTime() =>
        _times.TryPeek(out _, out var time) ? (int)Math.Clamp(time - Clock, 0, int.MaxValue) : -1;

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

    private void ReadMail()
    {
        if (Volatile.Read(ref _posted) is null)
            return;

        var next = Interlocked.Exchange(ref _posted, null);
        LoopMember? first = null;
        while (next is not null)
            (next.NextPosted, next, first) = (first, next.NextPosted, next);

        while (first is { } member)
        {
            // From TakeSignals on it may be in the mail again.
            (first, member.NextPosted) = (member.NextPosted, null);
            try
            {
                member.TakeSignals();
            }
            catch (Exception failure)
            {
                member.OnFailure(failure);
            }
        }
    }

    private void CallTurns()
    {
        (_turns, _again) = (_again, _turns);
        foreach (var member in _turns)
        {
            try
            {
                member.OnTurn();
            }
            catch (Exception failure)
            {
                member.OnFailure(failure);
            }
        }

        _turns.Clear();
    }

    private void CallTimes()
    {
        while (_times.TryPeek(out var member, out var time) && time <= Now)
        {
            _times.Dequeue();
            try
            {
                member.OnTime();
            }
            catch (Exception failure)
            {
                member.OnFailure(failure);
            }
        }
    }
}
