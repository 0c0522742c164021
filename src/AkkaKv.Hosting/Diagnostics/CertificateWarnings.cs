using Akka.Event;
using AkkaKv.Polling;

namespace AkkaKv.Hosting;

/// <summary>Decides what to log about expiring certificates: a warning every day before the expiry, an error every hour after it.</summary>
internal sealed class CertificateWarnings
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);
    private static readonly TimeSpan ErrorInterval = TimeSpan.FromHours(1);

    /// <summary>When each certificate was last mentioned.</summary>
    private readonly Dictionary<CertificateExpiry, DateTimeOffset> _logged = [];

    /// <summary>Returns the lines that are due.</summary>
    /// <param name="current">The certificates in use.</param>
    public List<(LogLevel Level, string Text)> Check(IReadOnlyList<CertificateExpiry> current, DateTimeOffset now)
    {
        var lines = new List<(LogLevel, string)>();
        foreach (var replaced in _logged.Keys.Except(current).ToList())
        {
            _logged.Remove(replaced);
            lines.Add((LogLevel.InfoLevel, $"{replaced.Describe(now)}, and is no longer in use."));
        }

        foreach (var expiry in current.Where(expiry => expiry.NotAfter - now < CertificateExpiry.WarningPeriod))
        {
            var isExpired = expiry.NotAfter <= now;
            var isDue = !_logged.TryGetValue(expiry, out var last) || (isExpired && last < expiry.NotAfter)
                || now - last >= (isExpired ? ErrorInterval : WarningInterval);
            if (!isDue)
                continue;
            _logged[expiry] = now;
            lines.Add(isExpired
                ? (LogLevel.ErrorLevel, $"{expiry.Describe(now)}, so new TLS connections fail. {expiry.Advice}")
                : (LogLevel.WarningLevel, $"{expiry.Describe(now)}. {expiry.Advice}"));
        }

        return lines;
    }
}
