using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Xml.Linq;
using AkkaKv.Server.S3;
using AkkaKv.Transfer;
using Amazon.Runtime;
using Amazon.S3;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>The requests of S3 that backups use, for one bucket on a loopback port. <c>.ci/s3</c> tests a real server.</summary>
internal sealed class MockS3 : IDisposable
{
    public const string Region = "test-region-1";
    public const string AssumedKey = "assumed-key";
    public const int PartBytes = 64 * 1024;

    private const int KeysPerPage = 2;

    private readonly HttpListener _listener = new();
    private readonly AmazonS3Client _client;

    public MockS3()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _listener.Prefixes.Add($"{Endpoint}/");
        _listener.Start();
        _ = Task.Run(ServeAsync);
        var config = new AmazonS3Config { ServiceURL = Endpoint, AuthenticationRegion = Region, MaxErrorRetry = 0 };
        config.SetWebProxy(new WebProxy());
        _client = new AmazonS3Client(new BasicAWSCredentials("dummy", "dummy"), S3Connection.Configure(config));
    }

    public string Endpoint { get; } = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";

    /// <summary>The variables that lead a process here, and nowhere else.</summary>
    public Dictionary<string, string> Variables => new()
    {
        ["AWS_ENDPOINT_URL"] = Endpoint,
        ["AWS_ENDPOINT_URL_S3"] = Endpoint,
        ["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "false",
        ["AWS_ACCESS_KEY_ID"] = "dummy",
        ["AWS_SECRET_ACCESS_KEY"] = "dummy",
        ["AWS_REGION"] = Region,
        ["AWS_DEFAULT_REGION"] = "overridden-region-1",
        ["AWS_EC2_METADATA_DISABLED"] = "true",
        ["no_proxy"] = "127.0.0.1",
    };

    public ConcurrentDictionary<string, byte[]> Objects { get; } = [];

    /// <summary>The parts of each open upload.</summary>
    public ConcurrentDictionary<string, SortedList<int, byte[]>> Uploads { get; } = [];

    /// <summary>Each request so far, such as "part" or "complete", with its Authorization header.</summary>
    public ConcurrentQueue<(string Kind, string? Authorization)> Requests { get; } = [];

    /// <summary>Receives the kind of each request first, and returns true if it has dealt with it.</summary>
    public Func<string, HttpListenerContext, bool> Intercept { get; set; } = static (_, _) => false;

    /// <summary>A download ends early after this many bytes.</summary>
    public int BytesPerConnection { get; set; } = int.MaxValue;

    public TimeSpan StallTimeout { get; set; } = Wait.Timeout;

    public TimeSpan OutageMax { get; set; } = Wait.Timeout;

    public StringWriter Notices { get; } = new();

    public static bool Refuse(HttpListenerContext context, int status, string code) =>
        Reply(context, new XElement("Error", new XElement("Code", code), new XElement("Message", "Refused")), status);

    public BackupLocation At(string key, string bucket = "bucket")
    {
        var retries = new S3RetryPolicy { OutageMax = OutageMax, FirstPause = TimeSpan.FromMilliseconds(1) };
        var connection = new S3Connection(_client, retries, Notices) { StallTimeout = StallTimeout };
        return new(new S3BackupStorage(connection) { FirstPartBytes = PartBytes }, $"s3://{bucket}/{key}");
    }

    public int CountOf(string kind) => Requests.Count(request => request.Kind == kind);

    public void Stop() => _listener.Close();

    public void Dispose()
    {
        Stop();
        _client.Dispose();
        Notices.Dispose();
    }

    private static bool Reply(HttpListenerContext context, XElement? body, int status = 200)
    {
        context.Response.StatusCode = status;
        context.Response.Close(Encoding.UTF8.GetBytes(body?.ToString() ?? ""), willBlock: true);
        return true;
    }

    /// <summary>The one request of the Security Token Service, which exchanges a web identity for credentials.</summary>
    private static bool AssumeRole(HttpListenerContext context) => Reply(context, new XElement(
        "AssumeRoleWithWebIdentityResponse",
        new XElement("AssumeRoleWithWebIdentityResult", new XElement(
            "Credentials",
            new XElement("AccessKeyId", AssumedKey),
            new XElement("SecretAccessKey", "dummy"),
            new XElement("SessionToken", "dummy"),
            new XElement("Expiration", DateTime.UtcNow.AddHours(1))))));

    private static string VersionOf(byte[] content) => $"\"{Core.Crc32C.Compute(content)}-1\"";

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            var context = await _listener.GetContextAsync();
            _ = Task.Run(() => Serve(context));
        }
    }

    private bool Serve(HttpListenerContext context)
    {
        var (request, path) = (context.Request, Uri.UnescapeDataString(context.Request.Url!.AbsolutePath).Split('/', 3));
        var (key, id) = (path.ElementAtOrDefault(2) ?? "", request.QueryString["uploadId"]);
        var kind = (request.HttpMethod, id) switch
        {
            ("GET", _) => key.Length == 0 ? "list" : "get",
            ("POST", _) when path is [_, ""] => "assume-role",
            ("POST", _) => id is null ? "begin" : "complete",
            ("DELETE", _) => id is null ? "delete" : "abort",
            _ => id is null ? "put" : "part",
        };
        using var body = new MemoryStream();
        request.InputStream.CopyTo(body);
        Requests.Enqueue((kind, request.Headers["Authorization"]));
        return Intercept(kind, context) || kind switch
        {
            "assume-role" => AssumeRole(context),
            _ when path[1] != "bucket" => Refuse(context, 404, "NoSuchBucket"),
            _ when id is not null && !Uploads.ContainsKey(id) => Refuse(context, 404, "NoSuchUpload"),
            "list" => List(context),
            "get" => Objects.TryGetValue(key, out var content) ? Send(context, content) : Refuse(context, 404, "NoSuchKey"),
            "put" => Put(context, key, body.ToArray()),
            "begin" => Begin(context),
            "part" => AddPart(context, Uploads[id!], body.ToArray()),
            "complete" => Complete(context, key, id!),
            "abort" => Uploads.TryRemove(id!, out _) && Reply(context, null, 204),
            _ => Objects.TryRemove(key, out _) && Reply(context, null, 204),
        };
    }

    private bool Put(HttpListenerContext context, string key, byte[] content)
    {
        Objects[key] = content;
        context.Response.Headers["ETag"] = VersionOf(content);
        return Reply(context, null);
    }

    private bool Begin(HttpListenerContext context)
    {
        var id = $"{Guid.NewGuid():N}";
        Uploads[id] = [];
        return Reply(context, new XElement("InitiateMultipartUploadResult", new XElement("UploadId", id)));
    }

    private static bool AddPart(HttpListenerContext context, SortedList<int, byte[]> parts, byte[] part)
    {
        parts[int.Parse(context.Request.QueryString["partNumber"]!, CultureInfo.InvariantCulture)] = part;
        context.Response.Headers["ETag"] = VersionOf(part);
        return Reply(context, null);
    }

    private bool Complete(HttpListenerContext context, string key, string id)
    {
        if (context.Request.Headers["If-None-Match"] == "*" && Objects.ContainsKey(key))
            return Refuse(context, 412, "PreconditionFailed");
        Uploads.TryRemove(id, out var parts);
        Objects[key] = [.. parts!.Values.SelectMany(static part => part)];
        return Reply(context, new XElement("CompleteMultipartUploadResult", new XElement("ETag", VersionOf(Objects[key]))));
    }

    private bool Send(HttpListenerContext context, byte[] content)
    {
        if (context.Request.Headers["If-Match"] is { } expected && expected != VersionOf(content))
            return Refuse(context, 412, "PreconditionFailed");
        var start = int.Parse(context.Request.Headers["Range"]?.Split('=', '-')[1] ?? "0", CultureInfo.InvariantCulture);
        var response = context.Response;
        (response.StatusCode, response.ContentLength64, response.KeepAlive) = (start > 0 ? 206 : 200, content.Length - start, false);
        response.Headers["ETag"] = VersionOf(content);
        response.OutputStream.Write(content, start, Math.Min(content.Length - start, BytesPerConnection));
        response.Close();
        return true;
    }

    private bool List(HttpListenerContext context)
    {
        var query = context.Request.QueryString;
        var prefix = query["prefix"] ?? "";
        var keys = Objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => key.IndexOf('/', prefix.Length) is >= 0 and var slash ? key[..(slash + 1)] : key).Distinct()
            .Where(key => string.CompareOrdinal(key, query["continuation-token"] ?? query["start-after"]) > 0)
            .Order(StringComparer.Ordinal).ToList();
        return Reply(context, new XElement(
            "ListBucketResult",
            new XElement("IsTruncated", keys.Count > KeysPerPage),
            keys.Count > KeysPerPage ? new XElement("NextContinuationToken", keys[KeysPerPage - 1]) : null,
            keys.Take(KeysPerPage).Select(static key => key.EndsWith('/')
                ? new XElement("CommonPrefixes", new XElement("Prefix", key))
                : new XElement("Contents", new XElement("Key", key)))));
    }
}
