using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Server.S3;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Transfer;
using Amazon.S3.Model;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>The steps share one server process.</summary>
[Collection(nameof(Alone))]
public sealed partial class OffsiteBackupTests : ProcessTestBase
{
    private const string Series = "s3://bucket/daily/";

    [Fact]
    public async Task Series_is_written_pruned_and_restored_and_its_time_is_exported()
    {
        var (s3, server) = (Own(new MockS3()), await StartServerAsync());
        AssertThatVariablesLeadTo(s3);
        await server.ExpectAsync("SET color blue", "+OK");
        Assert.Equal(0, await ReadBackupTimeAsync(server));
        var started = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        Backup(server.ToAddress(), keep: 2);
        var (first, firstTime) = (s3.Objects.Keys.Single(), await ReadBackupTimeAsync(server));
        Assert.InRange(firstTime, started, DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1);

        // A backup that is interrupted neither prunes nor counts.
        s3.Intercept = static (kind, _) => kind == "part";
        var interrupted = Start(["backup", Series, "--keep", "1", "--servers", server.Address], s3.Variables);
        await interrupted.EventuallyAsync(() => s3.CountOf("part") == 2, "the upload has begun");
        interrupted.Terminate();
        Assert.Equal(ExitCode.RuntimeFailure, await interrupted.ExitCodeAsync());
        Assert.Equal("The backup was interrupted. No backup was written.", interrupted.Errors);
        Assert.Empty(s3.Uploads);
        Assert.Equal([first], s3.Objects.Keys);
        Assert.Equal(firstTime, await ReadBackupTimeAsync(server));

        // A backup counts although it cannot prune.
        s3.Intercept = static (kind, http) => kind == "delete" && MockS3.Refuse(http, 403, "AccessDenied");
        Assert.StartsWith("The new backup is good, but", Assert.Throws<IOException>(() => Backup(server.ToAddress(), keep: 1)).Message);
        var secondTime = await ReadBackupTimeAsync(server);
        Assert.True(secondTime > firstTime);

        // A backup succeeds although its user may not record it.
        s3.Intercept = static (_, _) => false;
        await server.ExpectAsync("SET color green", "+OK");
        await server.ExpectAsync("ACL SETUSER reader on >secret +backup|begin +backup|next", "+OK");
        Backup(server.ToAddress() with { Credentials = Credentials.From("reader", "secret") }, keep: 2);
        Assert.Matches($"was not recorded.*NOPERM.*\nDeleted s3://bucket/{first}", $"{Output}");
        Assert.Equal(2, s3.Objects.Count);

        // A restore that loses its source after verifying it says what has become of the store.
        await server.ExpectAsync("SET color red", "+OK");
        var downloads = 0;
        s3.Intercept = (_, http) => ++downloads == 2 && MockS3.Refuse(http, 404, "NoSuchKey");
        var restore = new Restorer([server.ToAddress()], replacesData: true, restoresUsers: false, Output);
        var failure = Assert.Throws<StoreUnchangedException>(() => restore.Run(s3.At(s3.Objects.Keys.First())));
        Assert.EndsWith(StagingClient.Unchanged, failure.Message);

        var variables = new Dictionary<string, string>(s3.Variables) { ["AWS_REGION"] = "", ["AWS_DEFAULT_REGION"] = MockS3.Region };
        await ServerBuild.Current.RunAsync(["restore", Series, "--force", "--servers", server.Address], environment: variables);
        using var client = server.ConnectConsole();
        Assert.Equal("green", client.Execute("GET", "color").Text);
        Assert.All(s3.Requests, static request => Assert.Contains($"/{MockS3.Region}/s3/", request.Authorization));
        AssertThatIdleDownloadReadsAhead(server.ToAddress());

        void Backup(ServerAddress address, int keep) => LiveBackup.Run([address], s3.At("daily/"), Output, keep: keep);
    }

    private static void AssertThatIdleDownloadReadsAhead(ServerAddress server)
    {
        var time = new ManualTimer();
        using SnapshotDownload idle = new([server], time), replaced = new([server], time), last = new([server], TimeProvider.System);
        idle.Begin();
        time.Fire();
        time.Fire();

        // Each backup ends the one before it at the server.
        replaced.Begin();
        last.Begin();
        time.Fire();

        Assert.True(BackupFile.Verify("backup", new MemoryStream(idle.Next().ToArray()), BackupFile.RequireAllSlots).HasKeys);
        Assert.True(idle.Next().IsEmpty);
        Assert.Contains("no such backup", Assert.ThrowsAny<IOException>(() => replaced.Next()).Message);
    }

    /// <summary>Sends no request, so that a client which ignores the endpoint fails the test before it contacts Amazon.</summary>
    private static void AssertThatVariablesLeadTo(MockS3 s3)
    {
        var earlier = s3.Variables.ToDictionary(static pair => pair.Key, static pair => Environment.GetEnvironmentVariable(pair.Key));
        try
        {
            foreach (var (name, value) in s3.Variables)
                Environment.SetEnvironmentVariable(name, value);
            using var client = S3Connection.FromEnvironment().Client;
            var endpoint = client.DetermineServiceOperationEndpoint(new GetObjectRequest { BucketName = "bucket", Key = "key" });
            Assert.Equal($"{s3.Endpoint}/bucket", endpoint.URL.TrimEnd('/'));
        }
        finally
        {
            foreach (var (name, value) in earlier)
                Environment.SetEnvironmentVariable(name, value);
        }
    }

    private static async Task<double> ReadBackupTimeAsync(ServerUnderTest server)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metrics = await http.GetStringAsync(server.UriOf("metrics"));
        return double.Parse(BackupTime().Match(metrics).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"\nakkakv_last_backup_timestamp_seconds (\S+)\n")]
    private static partial Regex BackupTime();

    private sealed class ManualTimer : TimeProvider
    {
        /// <summary>Runs the callback of the latest timer.</summary>
        public Action Fire { get; private set; } = static () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(static _ => { }, null, dueTime, period);
        }
    }
}
