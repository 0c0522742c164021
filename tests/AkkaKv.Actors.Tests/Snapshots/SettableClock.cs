using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Snapshots;

internal sealed class SettableClock : IClock
{
    public Instant Now { get; set; }

    public long UnixMilliseconds => 0;
}
