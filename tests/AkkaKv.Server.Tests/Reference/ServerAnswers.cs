using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>What a running server with the default settings and tiering, which only adds metrics, says about itself.</summary>
/// <param name="Config">The reply of <c>CONFIG GET *</c>.</param>
/// <param name="Metrics">The text of <c>/metrics</c>.</param>
internal sealed record ServerAnswers(IReadOnlyDictionary<string, string> Config, string Metrics)
{
    public static async Task<ServerAnswers> CollectAsync()
    {
        // Only a value shows the labels of a metric, and the certificate's metric has no value without a certificate.
        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("kv1");
        using var cluster = new ProcessCluster(
            1,
            "tiering = on\n"
            + $"tls {{ certificate-file = \"{certificate}\", key-file = \"{key}\", ca-file = \"{certificates.AuthorityFile}\" }}");
        await cluster.StartAllAsync();
        var server = cluster[1];

        using var http = new HttpClient();
        var metrics = "";
        await server.Process.EventuallyAsync(
            async () =>
            {
                metrics = await http.GetStringAsync(server.UriOf("metrics"));
                return metrics.Contains("{peer=", StringComparison.Ordinal);
            },
            "the leader reports on the servers");

        using var connection = server.ConnectConsole();
        var pairs = connection.Execute("CONFIG", "GET", "*").Items.Chunk(2);
        return new(pairs.ToDictionary(static pair => pair[0].Text, static pair => pair[1].Text), metrics);
    }
}
