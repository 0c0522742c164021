namespace AkkaKv.Resp;

/// <summary>
/// Size limits for requests. Each limit is checked on the header that declares the size, so a rejected request uses no more memory than its
/// header.
/// </summary>
/// <param name="ArgumentsMax">
/// The maximum number of arguments, including the command name. Memory is allocated as arguments arrive, never from the declared
/// count.
/// </param>
/// <param name="BulkBytesMax">The maximum length of one argument.</param>
/// <param name="RequestBytesMax">The maximum length of an encoded request, including headers.</param>
/// <param name="InlineBytesMax">The maximum length of an inline command, including its line ending.</param>
internal sealed record RespLimits(
    int ArgumentsMax = 1_048_576,
    int BulkBytesMax = 8 * 1024 * 1024,
    int RequestBytesMax = 16 * 1024 * 1024,
    int InlineBytesMax = 64 * 1024)
{
    /// <summary>The maximum length of a header line. It fits a type byte, a sign, 19 digits and CRLF.</summary>
    public const int HeaderBytesMax = 32;

    /// <summary>The setting that determines <see cref="ArgumentsMax"/>, for the error to name; null if there is none.</summary>
    public string? ArgumentsSetting { get; init; }

    /// <summary>The limits for an unauthenticated client, which only needs to send AUTH or HELLO.</summary>
    public static readonly RespLimits BeforeAuthentication = new(
        ArgumentsMax: 10, BulkBytesMax: 16 * 1024, RequestBytesMax: 64 * 1024, InlineBytesMax: 4 * 1024);
}
