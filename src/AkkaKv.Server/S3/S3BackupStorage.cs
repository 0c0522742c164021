using System.IO.Hashing;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using Amazon.S3;
using Amazon.S3.Model;

namespace AkkaKv.Server.S3;

/// <summary>
/// Keeps backups as objects. An object cannot be renamed, so a backup is verified on its way, before the upload is completed. Reading it
/// back then only has to show that the service returns the same bytes.
/// </summary>
internal sealed class S3BackupStorage(S3Connection s3) : IBackupStorage
{
    private const int ReadBytes = 1024 * 1024;

    /// <summary>Tests lower this, so that a small backup has several parts.</summary>
    public int FirstPartBytes { get; init; } = S3Upload.FirstPartBytes;

    public Stream Open(string path) => new S3Download(s3, S3Address.Parse(path), CancellationToken.None);

    public (BackupContent Content, long Length) Write(string path, Action<BackupFile.ChunkSink> produce, Action<BackupContent>? check)
    {
        var address = S3Address.Parse(path);
        if (Exists(address))
            throw new IOException($"{path} exists and was not overwritten.");

        using var stop = new StopSignal(CancellationToken.None);
        var hash = new XxHash128();
        var content = Upload(address, sink => BackupFile.VerifyInPassing(produce, sink, check), hash, stop.Token);
        if (Verify(address, hash.GetCurrentHashAsUInt128(), stop.Token) is not { } length)
        {
            var problem = Attempt(() => Delete(address, stop.Token));
            throw new IOException($"{address} does not read back as it was written. {problem ?? "The object was deleted."}");
        }

        return (content, length);
    }

    public void Put(string path, ArraySegment<byte> content)
    {
        var (address, sentBytes) = (S3Address.Parse(path), 0L);
        s3.Run($"write {path}", SendAsync, CancellationToken.None, progress: () => Volatile.Read(ref sentBytes));

        async Task<PutObjectResponse> SendAsync(CancellationToken cancellation)
        {
            using var stream = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false);
            var request = new PutObjectRequest
            {
                BucketName = address.Bucket,
                Key = address.Key,
                InputStream = stream,
                MD5Digest = S3Upload.DigestOf(content),
                UseChunkEncoding = false,
            };
            request.StreamTransferProgress += (_, progress) => Volatile.Write(ref sentBytes, progress.TransferredBytes);
            return await s3.Client.PutObjectAsync(request, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Leaves out archived objects, which cannot be read.</summary>
    public IEnumerable<string> List(string directory, string? after = null) => ListNames(directory, after, static page =>
        from entry in page.S3Objects ?? []
        where entry.StorageClass != S3StorageClass.Glacier && entry.StorageClass != S3StorageClass.DeepArchive
        select entry.Key);

    public IEnumerable<string> ListDirectories(string directory) =>
        ListNames(directory, after: null, static page => page.CommonPrefixes ?? []).Select(static name => name.TrimEnd('/'));

    public void Delete(string path) => Delete(S3Address.Parse(path), CancellationToken.None);

    private static string Describe(Exception failure) =>
        failure is OperationCanceledException ? "The backup was interrupted." : $"{failure.Message.TrimEnd('.')}.";

    private IEnumerable<string> ListNames(string directory, string? after, Func<ListObjectsV2Response, IEnumerable<string>> keysOf)
    {
        var address = S3Address.Parse(directory);
        var request = new ListObjectsV2Request { BucketName = address.Bucket, Prefix = address.Key, Delimiter = "/" };
        if (!string.IsNullOrEmpty(after))
            request.StartAfter = address.Key + after;
        do
        {
            var page = s3.Run($"list {directory}", token => s3.Client.ListObjectsV2Async(request, token), CancellationToken.None);
            foreach (var key in keysOf(page).Where(key => key.StartsWith(address.Key, StringComparison.Ordinal)))
                yield return key[address.Key.Length..];
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (!string.IsNullOrEmpty(request.ContinuationToken));
    }

    /// <summary>Returns why a step has failed; null if it has succeeded.</summary>
    private static string? Attempt(Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return Describe(failure);
        }
    }

    private void Delete(S3Address address, CancellationToken cancellation) =>
        s3.Run($"delete {address}", token => s3.Client.DeleteObjectAsync(address.Bucket, address.Key, token), cancellation);

    /// <summary>Unlike HEAD, GET tells a missing object from a missing bucket.</summary>
    private bool Exists(S3Address address)
    {
        try
        {
            new S3Download(s3, address, CancellationToken.None).Dispose();
            return true;
        }
        catch (IOException failure) when (S3Connection.HasCode(failure, "NoSuchKey"))
        {
            return false;
        }
    }

    private BackupContent Upload(
        S3Address address, Func<BackupFile.ChunkSink, BackupContent> produce, XxHash128 hash, CancellationToken cancellation)
    {
        S3Upload? upload = null;
        try
        {
            // The producer has a thread of its own, so that a frozen server cannot delay the abort.
            upload = new S3Upload(s3, address, FirstPartBytes, cancellation);
            var content = Task.Factory.StartNew(() => produce(Send), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(cancellation).GetAwaiter().GetResult();
            Complete(upload);
            return content;
        }
        catch (Exception failure)
        {
            var leftover = upload is null ? null : Attempt(upload.Abort);
            if (failure is not (IOException or ServerLostException or OperationCanceledException))
                throw;
            var outcome = upload?.MayBeComplete == true ? $"If {address} exists, it has not been read back." : "No backup was written.";
            var advice = leftover is null ? "" : $"\n{leftover} Its parts stay until a lifecycle rule of the bucket removes them.";
            throw new IOException($"{Describe(failure)} {outcome}{advice}", failure);
        }
        finally
        {
            upload?.Dispose();
        }

        void Send(ReadOnlySpan<byte> bytes)
        {
            hash.Append(bytes);
            upload!.Write(bytes);
        }

        void Complete(S3Upload sent)
        {
            try
            {
                sent.Complete();
            }
            catch (IOException) when (sent.MayBeComplete)
            {
                // A request whose reply was lost is repeated, and the service may refuse that because the object now exists.
                var isOurs = false;
                Attempt(() => isOurs = ReadBack(address, cancellation).Hash == hash.GetCurrentHashAsUInt128());
                if (!isOurs)
                    throw;
            }
        }
    }

    /// <summary>Returns the length of the object; null if it is proven damaged, because two reads return the same wrong bytes.</summary>
    /// <exception cref="IOException">It is unknown whether the object is good.</exception>
    private long? Verify(S3Address address, UInt128 expected, CancellationToken cancellation)
    {
        var doubt = "it has not been read back";
        try
        {
            var first = ReadBack(address, cancellation);
            if (first.Hash == expected)
                return first.Length;
            doubt = "it may be damaged: a read returned wrong bytes. Check it with `akkakv export --from`, or delete it";
            var last = ReadBack(address, cancellation);
            if (last.Hash == expected)
                return last.Length;
            return first == last ? null : throw new IOException($"Two reads of {address} returned different bytes.");
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            throw new IOException($"{Describe(failure)} {address} was uploaded and is kept, but {doubt}.", failure);
        }
    }

    private (UInt128 Hash, long Length) ReadBack(S3Address address, CancellationToken cancellation)
    {
        using var stored = new S3Download(s3, address, cancellation);
        var (hash, buffer) = (new XxHash128(), new byte[ReadBytes]);
        while (stored.Read(buffer, 0, buffer.Length) is > 0 and var length)
            hash.Append(buffer.AsSpan(0, length));
        return (hash.GetCurrentHashAsUInt128(), stored.Length);
    }
}
