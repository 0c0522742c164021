using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// A client's unprocessed input, positioned at the current request. A request stays in the buffer until its command has completed, so
/// waiting and retrying copy nothing. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
/// <param name="limits">The size limits for authenticated clients.</param>
internal sealed class RequestCursor(RespLimits limits) : IDisposable
{
    private readonly RequestParser _parser = new(RespLimits.BeforeAuthentication);
    private bool _hasFullLimits;
    private int _bytes;

    /// <summary>The buffer that the connection fills.</summary>
    public ReceiveBuffer Input { get; } = new();

    /// <summary>The command of the current request; null between requests, and for an empty request.</summary>
    public CommandSpec? Command { get; private set; }

    public RequestArguments Arguments => Rewritten is null ? _parser.Arguments(Input.Unread) : Rewritten.Arguments;

    /// <summary>The arguments that replace the client's, such as an absolute ID for the <c>$</c> of XREAD; null if none do.</summary>
    public OwnedArguments? Rewritten { get; set; }

    /// <summary>The size of the current request.</summary>
    public int Bytes => _bytes;

    /// <summary>The number of requests consumed so far, which identifies the next one.</summary>
    public long Position { get; private set; }

    /// <inheritdoc cref="RequestParser.IsInline"/>
    public bool IsInline => _parser.IsInline;

    /// <inheritdoc cref="RequestParser.Error"/>
    public string Error => _parser.Error;

    /// <inheritdoc cref="RequestParser.ExcessBytes"/>
    public int ParserBytes => _parser.ExcessBytes;

    /// <summary>Parses the next request and looks up its command.</summary>
    /// <param name="isAuthenticated">False to accept only the small requests that authentication needs.</param>
    public RequestStatus Read(bool isAuthenticated)
    {
        if (isAuthenticated != _hasFullLimits)
        {
            _hasFullLimits = isAuthenticated;
            _parser.SetLimits(isAuthenticated ? limits : RespLimits.BeforeAuthentication);
        }

        var status = _parser.Read(Input.Unread, out _bytes);
        if (status == RequestStatus.Complete && Arguments is { Count: > 0 } arguments)
            Command = CommandTable.Find(arguments) ?? CommandTable.Unknown;
        return status;
    }

    /// <summary>Removes the current request from the input.</summary>
    public void Consume()
    {
        Input.Consume(_bytes);
        (Command, Rewritten) = (null, null);
        Position++;
    }

    /// <summary>Frees the memory that an idle client does not need.</summary>
    public void Trim()
    {
        Input.Release();
        _parser.TrimExcess();
    }

    public void Dispose() => Input.Dispose();
}
