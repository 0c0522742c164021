namespace AkkaKv.Core;

/// <summary>
/// The versions of the replicated state machine (rule R22). An entry is applied by the <c>Features</c> of the level that the log had
/// reached before it.
/// </summary>
internal static class FeatureLevel
{
    /// <summary>The level of a log that contains no <c>RaiseLevel</c> command.</summary>
    public const int Initial = 1;

    /// <summary>The level of release 0.1.0.</summary>
    public const int V2 = 2;

    /// <summary>The first of the three levels of release 0.2.0.</summary>
    public const int V3 = 3;

    public const int V4 = 4;

    public const int V5 = 5;

    /// <summary>The level of release 0.3.0.</summary>
    public const int V6 = 6;

    /// <summary>The level of release 0.4.0.</summary>
    public const int V7 = 7;

    /// <summary>The level of release 0.5.0.</summary>
    public const int V8 = 8;

    /// <summary>From this level on, a barrier may hold a roster.</summary>
    public const int Rosters = V4;

    /// <summary>From this level on, the leader chooses a primary (rule R33).</summary>
    public const int Primary = V6;

    /// <summary>The highest level that this build supports.</summary>
    public const int Current = V8;
}
