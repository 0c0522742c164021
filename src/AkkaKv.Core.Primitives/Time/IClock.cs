namespace AkkaKv.Core;

/// <summary>The monotonic clock and the wall clock of the machine. May be called from any thread.</summary>
internal interface IClock
{
    /// <summary>
    /// The current CLOCK_BOOTTIME, which unlike CLOCK_MONOTONIC advances while the machine is suspended (hazard H23). Its rate is trusted
    /// to within 10 %; its absolute value has no meaning.
    /// </summary>
    Instant Now { get; }

    /// <summary>The wall clock in Unix milliseconds. It is used only as one vote on the cluster time (rule R14).</summary>
    long UnixMilliseconds { get; }
}
