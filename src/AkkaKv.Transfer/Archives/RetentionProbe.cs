using AkkaKv.Core;
using AkkaKv.Gateway.Backups;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Measures how long a server keeps an entry, and warns if a short pause of the archiver would leave a gap.</summary>
internal sealed class RetentionProbe(TextWriter output)
{
    private static readonly TimeSpan RetentionMin = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromHours(1);

    /// <summary>The entry whose removal is awaited.</summary>
    private CommittedPosition? _watched;
    private ServerAddress? _server;
    private long _silentUntil;

    public void OnPosition(CommittedPosition now, ServerAddress server)
    {
        var age = TimeSpan.FromMilliseconds(now.Time - _watched?.Time ?? 0);
        if (_watched is not null && server == _server && age < RetentionMin)
        {
            if (now.First <= _watched.Index.Next)
                return;
            if (now.Time >= _silentUntil)
            {
                _silentUntil = now.Time + (long)WarningInterval.TotalMilliseconds;
                output.WriteLine(
                    $"Warning: the servers keep only {DurationText.Of(age)} of the log at this rate of writes, so a longer pause of this "
                    + "program leaves a gap. Raise log-retention.");
            }
        }

        (_watched, _server) = (now, server);
    }
}
