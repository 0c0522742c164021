using Akka.Actor;
using Akka.Event;
using AkkaKv.Polling;

namespace AkkaKv.Hosting;

/// <summary>Logs <see cref="CertificateWarnings"/> on the server's TLS files, also while no connection reloads them.</summary>
internal sealed class CertificateWatchActor : UntypedActor, IWithTimers
{
    /// <summary>The most by which a line may follow an expiry or a renewal.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly CertificateWarnings _warnings = new();
    private readonly ServerCertificate _certificate;
    private readonly ILoggingAdapter _log;

    public CertificateWatchActor(ServerCertificate certificate, ILoggingAdapter log) => (_certificate, _log) = (certificate, log);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ServerCertificate certificate, ILoggingAdapter log) =>
        Akka.Actor.Props.Create(() => new CertificateWatchActor(certificate, log));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Interval), Interval, TimeSpan.Zero, Interval);

    protected override void OnReceive(object message)
    {
        var now = DateTimeOffset.UtcNow;
        foreach (var (level, text) in _warnings.Check(_certificate.ExpiriesAt(now), now))
            _log.Log(level, cause: null, "{0}", text);
    }
}
