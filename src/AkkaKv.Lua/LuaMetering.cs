namespace AkkaKv.Lua;

/// <summary>The rules by which a run pays for library functions and memory. Hosts rely on stable costs, so no rule ever changes.</summary>
public enum LuaMetering
{
    /// <summary>
    /// A function pays only for what it charges itself, so some scripts take far longer than their steps. The memory limit covers all
    /// that a run has ever allocated.
    /// </summary>
    Basic,

    /// <summary>
    /// Every function pays for the strings that it receives and returns, and errors quote only the beginning of a long string. When a run
    /// reaches its memory limit, it pays for a count of what it can still reach, and continues if that is at most 7/8 of the limit.
    /// </summary>
    Complete,
}
