using System.Net.Sockets;

namespace AkkaKv.Polling.Tests;

public sealed class EventLoopTests
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_post_is_delivered_on_one_thread(bool isPortable)
    {
        const int Posters = 4;
        const int Posts = 50_000;
        using var loop = new EventLoop("test", isPortable);
        var members = Enumerable.Range(0, 16).Select(_ => new Probe(loop)).ToArray();
        var posters = Enumerable.Range(0, Posters).Select(poster => new Thread(() =>
        {
            for (var i = 0; i < Posts; i++)
            {
                var member = members[(i + poster) % members.Length];
                Interlocked.Increment(ref member.Posted);
                member.Post(1 << poster);
            }
        })).ToList();
        posters.ForEach(poster => poster.Start());
        posters.ForEach(poster => poster.Join());

        // Each member's last post is delivered afterwards, so the member must eventually observe the full count.
        foreach (var member in members)
        {
            var all = Posters * Posts / members.Length;
            Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref member.SeenPosted) == all, TestTimeout));
            Assert.Equal((1 << Posters) - 1, member.Seen);
            Assert.True(member.IsSingleThreaded);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Readiness_is_level_triggered_and_stops_after_unregistering(bool isPortable)
    {
        using var loop = new EventLoop("test", isPortable);
        using var pair = new SocketPair();
        var first = new Probe(loop, pair.Local);
        first.Post(Probe.Register);
        pair.Remote.Send([1]);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref first.Ready) > 3, TestTimeout));

        first.Post(Probe.Unregister);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref first.IsUnregistered), TestTimeout));
        var readyCount = Volatile.Read(ref first.Ready);
        using var other = new SocketPair();
        var second = new Probe(loop, other.Local);
        second.Post(Probe.Register);
        other.Remote.Send([1]);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref second.Ready) > 3, TestTimeout));
        Assert.Equal(readyCount, Volatile.Read(ref first.Ready));
        Assert.Equal((uint)first.Key, (uint)second.Key);
        Assert.NotEqual(first.Key, second.Key);
        second.Post(Probe.Unregister);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref second.IsUnregistered), TestTimeout));
    }

    [Fact]
    public void Failing_member_is_notified_and_other_members_continue()
    {
        using var loop = new EventLoop("test");
        var thrower = new Probe(loop);
        var other = new Probe(loop);
        thrower.Post(Probe.Throw);
        other.Post(1);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref thrower.Failure) is not null, TestTimeout));
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref other.Seen) == 1, TestTimeout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Due_timers_and_time_slices_run_and_a_distant_timer_does_not_block_posts(bool isPortable)
    {
        using var loop = new EventLoop("test", isPortable);
        var member = new Probe(loop);
        member.Post(Probe.ScheduleCallbacks);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref member.Timers) == 2, TestTimeout));
        Assert.Equal(1, Volatile.Read(ref member.Slices));

        // Only the distant timer remains. The loop sleeps on it, but a post still wakes it.
        member.Post(1);
        Assert.True(SpinWait.SpinUntil(() => (Volatile.Read(ref member.Seen) & 1) != 0, TestTimeout));
    }

    [Fact]
    public void Post_to_a_stopped_loop_does_not_throw()
    {
        var loop = new EventLoop("test");
        var member = new Probe(loop);
        loop.Dispose();
        for (var i = 0; i < 1000; i++)
            member.Post(1);
        loop.Dispose();
    }

    [Fact]
    public void Loop_is_busy_while_a_callback_blocks_and_not_while_it_waits()
    {
        using var loop = new EventLoop("test");
        using var release = new ManualResetEventSlim();
        Assert.Equal(TimeSpan.Zero, loop.BusyFor);

        new BlockingMember(loop, release).Post(1);

        Assert.True(SpinWait.SpinUntil(() => loop.BusyFor > TimeSpan.FromMilliseconds(50), TestTimeout));
        release.Set();
        Assert.True(SpinWait.SpinUntil(() => loop.BusyFor == TimeSpan.Zero, TestTimeout));
    }

    private sealed class BlockingMember(EventLoop loop, ManualResetEventSlim release) : LoopMember(loop)
    {
        public override void OnSignals(int signals) => release.Wait(TestTimeout);

        public override void OnFailure(Exception failure) => release.Set();
    }

    private sealed class Probe(EventLoop loop, Socket? socket = null) : LoopMember(loop)
    {
        public const int Register = 1 << 20;
        public const int Unregister = 1 << 21;
        public const int Throw = 1 << 22;
        public const int ScheduleCallbacks = 1 << 23;

        public int Posted;
        public int SeenPosted;
        public int Seen;
        public int Ready;
        public int Timers;
        public int Slices;
        public bool IsUnregistered;
        public Exception? Failure;
        private Thread? _thread;

        public bool IsSingleThreaded { get; private set; } = true;

        public override void OnSignals(int signals)
        {
            _thread ??= Thread.CurrentThread;
            IsSingleThreaded &= _thread == Thread.CurrentThread;
            Volatile.Write(ref Seen, Seen | signals);
            Volatile.Write(ref SeenPosted, Volatile.Read(ref Posted));
            if (signals == Register)
                Loop.Register(this, socket!, NativeSocket.In);
            if (signals == Throw)
                throw new InvalidOperationException("on purpose");
            if (signals == ScheduleCallbacks)
            {
                Loop.ScheduleTimer(this, long.MaxValue);
                Loop.ScheduleTimer(this, Loop.Now + 30);
                Loop.ScheduleTimer(this, Loop.Now + 10);
                Loop.ScheduleSlice(this);
            }

            if (signals != Unregister)
                return;
            Loop.Unregister(this, socket!);
            Volatile.Write(ref IsUnregistered, true);
        }

        public override void OnReady(int ready) => Volatile.Write(ref Ready, Ready + 1);

        public override void OnTimer() => Volatile.Write(ref Timers, Timers + 1);

        public override void OnTimeSlice() => Volatile.Write(ref Slices, Slices + 1);

        public override void OnFailure(Exception failure) => Volatile.Write(ref Failure, failure);
    }

    /// <summary>The two ends of a loopback TCP connection.</summary>
    private sealed class SocketPair : IDisposable
    {
        public SocketPair()
        {
            using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0));
            listener.Listen();
            Remote.Connect(listener.LocalEndPoint!);
            Local = listener.Accept();
        }

        public Socket Remote { get; } = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        public Socket Local { get; }

        public void Dispose()
        {
            Remote.Dispose();
            Local.Dispose();
        }
    }
}
