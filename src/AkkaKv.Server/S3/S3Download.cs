using Amazon.S3.Model;

namespace AkkaKv.Server.S3;

/// <summary>
/// Reads an object as a stream. After a seek or a lost connection it requests the rest of the same version, so that a reader may pause, and
/// one reset does not end a long restore.
/// </summary>
internal sealed class S3Download : Stream
{
    /// <summary>How many connections in a row may be lost without delivering a byte.</summary>
    private const int AttemptsMax = 3;

    private readonly S3Connection _s3;
    private readonly S3Address _address;
    private readonly CancellationToken _cancellation;
    private readonly string _version;
    private GetObjectResponse? _response;
    private long _position;

    /// <exception cref="IOException">The object does not exist, or cannot be read.</exception>
    public S3Download(S3Connection s3, S3Address address, CancellationToken cancellation)
    {
        (_s3, _address, _cancellation) = (s3, address, cancellation);
        _response = s3.Run($"open {address}", RequestRestAsync, cancellation);
        (_version, Length) = (_response.ETag, _response.ContentLength);
    }

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length { get; }

    public override long Position
    {
        get => _position;
        set
        {
            if (value != _position)
                Disconnect();
            _position = value;
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => count == 0 || _position >= Length
        ? 0
        : _s3.Run($"read {_address}", token => ReadOrResumeAsync(buffer.AsMemory(offset, count), token), _cancellation);

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + (origin switch { SeekOrigin.Current => _position, SeekOrigin.End => Length, _ => 0 });

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Disconnect();
        base.Dispose(disposing);
    }

    private Task<GetObjectResponse> RequestRestAsync(CancellationToken cancellation) => _s3.Client.GetObjectAsync(
        new GetObjectRequest
        {
            BucketName = _address.Bucket,
            Key = _address.Key,
            EtagToMatch = _version,
            ByteRange = _position > 0 ? new ByteRange(_position, Length - 1) : null,
        },
        cancellation);

    private async Task<int> ReadOrResumeAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            _response ??= await RequestRestAsync(cancellation).ConfigureAwait(false);
            try
            {
                var read = await _response.ResponseStream.ReadAtLeastAsync(buffer, 1, true, cancellation).ConfigureAwait(false);
                _position += read;
                return read;
            }
            catch (IOException) when (attempt < AttemptsMax)
            {
                Disconnect();
            }
        }
    }

    private void Disconnect()
    {
        _response?.Dispose();
        _response = null;
    }
}
