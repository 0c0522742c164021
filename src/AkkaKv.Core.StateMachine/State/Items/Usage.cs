namespace AkkaKv.Core.State;

/// <summary>
/// The recency and frequency of access to an item, for LRU and LFU eviction. 27 bits hold a clock that ticks 19 times per second and wraps
/// after 81 days. 5 bits hold the logarithm of an access count, which halves about every 15 minutes. The values are local to each server
/// and need not agree, because only the leader's decide what is evicted (rule R23). <see cref="KeyReads"/> keeps them similar.
/// </summary>
internal readonly record struct Usage(uint Bits)
{
    /// <summary>The number of low bits dropped from <c>TimeSpan</c> ticks, which gives a resolution of 52 ms.</summary>
    private const int TickBits = 19;
    private const int LevelBits = 5;
    private const uint LevelMax = (1 << LevelBits) - 1;

    /// <summary>A new item starts above zero, so that it is not evicted before it has had time to be accessed.</summary>
    private const uint InitialLevel = 2;
    private const int DecayBits = 14;
    private const uint ClockMask = uint.MaxValue >> LevelBits;

    /// <summary>The number of ticks by which a thread's clock value may lag without being mistaken for a wraparound.</summary>
    private const uint StaleTicksMax = 1024;

    /// <summary>Returns the clock value after the given running time.</summary>
    public static uint ClockAfter(TimeSpan running) => (uint)(running.Ticks >> TickBits) & ClockMask;

    public static Usage New(uint clock) => new((clock << LevelBits) | InitialLevel);

    /// <summary>Returns the usage after one more access.</summary>
    /// <param name="clock">The current clock.</param>
    /// <param name="random">
    /// A random number. The first access to a new item raises its level, which tells it from the many that are never read. The probability
    /// then halves with each level.
    /// </param>
    public Usage AfterAccess(uint clock, ulong random)
    {
        var level = LevelAt(clock);
        if (level < LevelMax && (random & ((1UL << (int)(Math.Max(level, InitialLevel) - InitialLevel)) - 1)) == 0) level++;
        return new Usage((clock << LevelBits) | level);
    }

    /// <summary>Returns the time since the last access.</summary>
    public TimeSpan IdleAt(uint clock) => new((long)TicksSince(clock) << TickBits);

    /// <summary>Returns a 27-bit value that is higher the more recent the last access is.</summary>
    public uint RecencyAt(uint clock) => ClockMask - TicksSince(clock);

    /// <summary>Returns the binary logarithm of the decayed access count.</summary>
    public uint LevelAt(uint clock)
    {
        var (level, decay) = (Bits & LevelMax, TicksSince(clock) >> DecayBits);
        return level > decay ? level - decay : 0;
    }

    private uint TicksSince(uint clock)
    {
        var ticks = (clock - (Bits >> LevelBits)) & ClockMask;
        return ticks > ClockMask - StaleTicksMax ? 0 : ticks;
    }
}
