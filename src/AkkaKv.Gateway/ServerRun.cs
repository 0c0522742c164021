using System.Diagnostics;
using System.Security.Cryptography;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>What INFO reports about this run of the server.</summary>
internal sealed class ServerRun
{
    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>The <c>run_id</c>: 40 random hexadecimal digits.</summary>
    public string Id { get; } = BoundedText.Hex(RandomNumberGenerator.GetBytes(20));

    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_started);

    /// <summary>The listening port, once the gateway is bound.</summary>
    public int Port { get; set; }
}
