using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using AkkaKv.Resp;
using Amazon.S3.Model;

namespace AkkaKv.Server.S3;

/// <summary>
/// A multipart upload of unknown length, which becomes an object only when it is completed. It sends one part while it fills the next.
/// Failures throw <see cref="IOException"/>.
/// </summary>
internal sealed class S3Upload : IDisposable
{
    /// <summary>The limit of S3.</summary>
    public const int PartsMax = 10_000;

    /// <summary>The size of the first <see cref="EqualParts"/> parts. Two parts are in memory at a time.</summary>
    public const int FirstPartBytes = 16 * 1024 * 1024;

    /// <summary>Some services accept only parts of one size, so the size grows as late as possible.</summary>
    private const int EqualParts = 7_000;
    private const int PartsPerDoubling = 500;

    /// <summary>How far the filling of a part may be ahead of the sending of the previous one.</summary>
    private const int LeadBytes = 1024 * 1024;
    private const int PaceMilliseconds = 10;

    /// <summary>Shorter than the time that systemd and Kubernetes allow between SIGTERM and SIGKILL.</summary>
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(10);

    private readonly S3Connection _s3;
    private readonly S3Address _address;
    private readonly int _firstPartBytes;
    private readonly string _id;
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _cancellation;
    private readonly List<PartETag> _parts = [];
    private byte[] _filling;
    private byte[] _sending = [];
    private int _filledBytes;
    private long _sentBytes;
    private int _startedParts;
    private Task _send = Task.CompletedTask;

    public S3Upload(S3Connection s3, S3Address address, int firstPartBytes, CancellationToken cancellation)
    {
        (_s3, _address, _firstPartBytes, _filling) = (s3, address, firstPartBytes, new byte[firstPartBytes]);
        _id = s3.Run(Action, token => s3.Client.InitiateMultipartUploadAsync(address.Bucket, address.Key, token), cancellation).UploadId;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _cancellation = _stop.Token;
    }

    /// <summary>True once the service has been asked to create the object, even if no reply has arrived.</summary>
    public bool MayBeComplete { get; private set; }

    private string Action => $"write {_address}";

    /// <param name="number">From 1 to <see cref="PartsMax"/>.</param>
    public static int BytesOfPart(int number, int firstPartBytes) =>
        firstPartBytes << (number <= EqualParts ? 0 : 1 + ((number - EqualParts - 1) / PartsPerDoubling));

    [SuppressMessage("Security", "CA5351", Justification = "Content-MD5 is the one checksum that all services know.")]
    public static string DigestOf(ReadOnlySpan<byte> content) => BoundedText.Base64(MD5.HashData(content), MD5.HashSizeInBytes);

    public void Write(ReadOnlySpan<byte> bytes)
    {
        // A server abandons a backup that is not read for a while, so a slow link must cause many short pauses instead of one per part.
        while (_filledBytes > SentBytes() + LeadBytes && !_send.IsCompleted)
            Task.WaitAny([_send], PaceMilliseconds, _cancellation);
        if (_send.IsCompleted)
            _send.GetAwaiter().GetResult();

        while (!bytes.IsEmpty)
        {
            if (_filledBytes == _filling.Length)
                SendPart(isLast: false);
            var length = Math.Min(bytes.Length, _filling.Length - _filledBytes);
            bytes[..length].CopyTo(_filling.AsSpan(_filledBytes));
            _filledBytes += length;
            bytes = bytes[length..];
        }
    }

    /// <summary>Sends the last part and creates the object, unless one has appeared at its address meanwhile.</summary>
    public void Complete()
    {
        SendPart(isLast: true);
        _send.GetAwaiter().GetResult();
        _cancellation.ThrowIfCancellationRequested();
        MayBeComplete = true;
        try
        {
            Complete(unlessExists: "*");
        }
        catch (IOException failure) when (S3Connection.HasCode(failure, "NotImplemented"))
        {
            Complete(unlessExists: null);
        }
    }

    /// <summary>Discards the parts. Another thread may still be in <see cref="Write"/>, which then fails.</summary>
    public void Abort()
    {
        // A part that arrives after the abort could stay.
        _stop.Cancel();
        Task.WaitAny([_send], AbortTimeout);
        try
        {
            _s3.Run(
                "abort the upload", token => _s3.Client.AbortMultipartUploadAsync(_address.Bucket, _address.Key, _id, token),
                CancellationToken.None, AbortTimeout < _s3.StallTimeout ? AbortTimeout : null, mayRetry: false);
        }
        catch (IOException failure) when (S3Connection.HasCode(failure, "NoSuchUpload"))
        {
            // No part is left.
        }
    }

    public void Dispose() => _stop.Dispose();

    private void Complete(string? unlessExists)
    {
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = _address.Bucket,
            Key = _address.Key,
            UploadId = _id,
            PartETags = _parts,
            IfNoneMatch = unlessExists,
        };

        // A service may take minutes to join thousands of parts.
        var timeout = _s3.StallTimeout * (1 + (_parts.Count / 1000.0));
        _s3.Run(Action, token => _s3.Client.CompleteMultipartUploadAsync(request, token), _cancellation, timeout);
    }

    private void SendPart(bool isLast)
    {
        _send.GetAwaiter().GetResult();
        var (number, part) = (++_startedParts, new ArraySegment<byte>(_filling, 0, _filledBytes));
        if (number == PartsMax && !isLast)
            throw new IOException($"Could not {Action}: the backup exceeds the {PartsMax} parts of an upload. Write it to a file.");
        Volatile.Write(ref _sentBytes, 0);
        _send = Task.Factory.StartNew(() => Send(number, part), _cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var next = isLast ? 0 : BytesOfPart(number + 1, _firstPartBytes);
        (_sending, _filling, _filledBytes) = (_filling, _sending.Length == next ? _sending : new byte[next], 0);
    }

    private void Send(int number, ArraySegment<byte> part)
    {
        var response = _s3.Run(Action, token => SendAsync(number, part, token), _cancellation, progress: SentBytes);
        _parts.Add(new PartETag(number, response.ETag));
    }

    private long SentBytes() => Volatile.Read(ref _sentBytes);

    private async Task<UploadPartResponse> SendAsync(int number, ArraySegment<byte> part, CancellationToken cancellation)
    {
        using var content = new MemoryStream(part.Array!, 0, part.Count, writable: false);
        var request = new UploadPartRequest
        {
            BucketName = _address.Bucket,
            Key = _address.Key,
            UploadId = _id,
            PartNumber = number,
            InputStream = content,
            MD5Digest = DigestOf(part),
            UseChunkEncoding = false,
        };
        request.StreamTransferProgress += (_, progress) => Volatile.Write(ref _sentBytes, progress.TransferredBytes);
        return await _s3.Client.UploadPartAsync(request, cancellation).ConfigureAwait(false);
    }
}
