using System.Diagnostics;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>
/// Tests that malformed input does not affect other clients. <c>AkkaKv.Benchmarks -- fuzz</c> runs the same fuzzer against real servers.
/// </summary>
public sealed class FuzzTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Malformed_requests_do_not_affect_other_clients(int seed, bool isSecure)
    {
        using var certificates = isSecure ? new CertificateFolder() : null;
        using var fixture = new GatewayFixture(settings => settings with { ValueBytesMax = 64 * 1024 }, certificates);
        var other = fixture.Connect();
        var client = new FuzzClient(fixture.Endpoint, certificates is null ? null : () => certificates.ClientOptions());
        var fuzzing = Task.WhenAll(Enumerable.Range(0, 4).Select(i => Task.Run(() => client.RunAsync((10 * seed) + i, 5000))));
        var began = Stopwatch.GetTimestamp();
        while (!fuzzing.IsCompleted)
        {
            Assert.Equal("PONG", other.Do("PING"));
            Assert.True(Stopwatch.GetElapsedTime(began) < RawClient.Timeout * 4, "The fuzzing run timed out.");
        }

        await fuzzing;
        Assert.True(SpinWait.SpinUntil(() => other.Do("CLIENT", "LIST").Count(character => character == '\n') == 1, RawClient.Timeout));
    }
}
