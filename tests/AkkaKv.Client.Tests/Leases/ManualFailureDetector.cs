using System.Diagnostics.CodeAnalysis;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;

namespace AkkaKv.Client.Tests;

/// <summary>Finds a member unreachable only when the test says so.</summary>
internal sealed class ManualFailureDetector : FailureDetector
{
    /// <summary>Marks the heartbeat of <see cref="Suspect"/>. A cluster exposes its detectors only through heartbeats.</summary>
    [ThreadStatic]
    private static bool _isSuspecting;

    private volatile bool _isSuspected;

    [SuppressMessage("Style", "IDE0060", Justification = "Akka.NET calls a constructor with these parameters.")]
    public ManualFailureDetector(Config config, EventStream events)
    {
    }

    public override bool IsAvailable => !_isSuspected;

    public override bool IsMonitoring => true;

    public static void Suspect(Cluster observer, Cluster member)
    {
        _isSuspecting = true;
        observer.FailureDetector.Heartbeat(member.SelfAddress);
        _isSuspecting = false;
    }

    public override void HeartBeat()
    {
        if (_isSuspecting)
            _isSuspected = true;
    }
}
