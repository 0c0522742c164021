using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// Adds the next bytes to the session's upload (rule R28). The chunk at offset 0 opens the upload. The reply is OK, an error if the upload
/// does not fit into memory, or <see cref="UploadCommit.LostReply"/>.
/// </summary>
internal sealed class UploadChunk() : Operation(
    455, "server", "UPLOADCHUNK id length memory offset bytes", "Adds the next bytes of a long command.",
    CommandFlags.Composed | CommandFlags.Staging, KeySpec.None)
{
    public const string MemoryError =
        "OOM the long commands that are being uploaded need more memory than max-command-memory allows; try again later";

    public override int Level => FeatureLevel.V3;

    public static void Write(OperationWriter writer, long id, int length, long memoryBytesMax, int offset, ReadOnlySpan<byte> bytes)
    {
        writer.Begin(OperationTable.Get<UploadChunk>(), 5);
        foreach (var number in (ReadOnlySpan<long>)[id, length, memoryBytesMax, offset]) writer.Add(number);
        writer.Add(bytes);
    }

    /// <summary>
    /// Writes a chunk that only drops its server's upload. A first chunk does that even if it cannot fit, and this one never does.
    /// </summary>
    public static void WriteDrop(OperationWriter writer, long id) => Write(writer, id, length: 2, memoryBytesMax: 1, offset: 0, []);

    /// <summary>Returns true if a valid chunk allocates the buffer of an upload.</summary>
    public static bool OpensUpload(RequestArguments arguments) =>
        NumberAt(arguments, 4) == 0 && NumberAt(arguments, 2) <= NumberAt(arguments, 3);

    /// <summary>Copies the bytes of a valid chunk to their offset in a buffer, if the chunk belongs to the given upload.</summary>
    public static void CopyTo(RequestArguments arguments, long id, Span<byte> upload)
    {
        if (NumberAt(arguments, 1) == id && NumberAt(arguments, 2) == upload.Length)
            arguments[5].CopyTo(upload[(int)NumberAt(arguments, 4)..]);
    }

    /// <summary>Parses an argument; returns -1 if it is not a number.</summary>
    public static long NumberAt(RequestArguments arguments, int index) =>
        RespNumber.TryParse(arguments[index], out var number) ? number : -1;

    protected override string? Check(RequestArguments arguments) =>
        NumberAt(arguments, 1) > 0 && NumberAt(arguments, 2) is > 0 and <= Limits.UploadBytesMax and var length
        && NumberAt(arguments, 3) is > 0 and <= Limits.CommandMemoryBytesMax
        && NumberAt(arguments, 4) is >= 0 and var offset && offset <= length - arguments[5].Length
            ? null
            : Errors.OutOfRange;

    internal override void Run(ref Execution x)
    {
        var (uploads, session) = (x.Log.Sessions.Uploads, x.Log.Session!);
        var id = x.Integer(1);
        var length = (int)x.Integer(2);
        var offset = (int)x.Integer(4);
        if (offset == 0 && !uploads.TryOpen(session, id, length, Math.Min(x.Integer(3), x.Log.Allowance.CommandBytes), x.Now))
        {
            x.Reply.Error(length > x.Log.Allowance.CommandBytes ? MemoryErrors.CommandIn(x.Log.Loads.IsLimited) : MemoryError);
            return;
        }

        x.Budget.ChargeBytes(x[5].Length);
        if (uploads.TryAppend(session, id, offset, x[5], x.Now)) x.Reply.Ok();
        else x.Reply.Raw(UploadCommit.LostReply);
    }
}

/// <summary>
/// Executes the session's upload as a large command (rules R27, R28), and has that command's reply. Its key arguments are those that the
/// uploaded command may write, because keys are marked before the bytes are available (rule R7).
/// </summary>
internal sealed class UploadCommit() : Operation(
    456, "server", "UPLOADCOMMIT id length checksum numcommands from scope work memory [key ...]", "Executes an uploaded command.",
    CommandFlags.Composed | CommandFlags.Staging, new KeySpec(FirstKey, -1, 1))
{
    private const int FirstKey = 9;

    /// <summary>The reply if the upload is missing, incomplete or invalid.</summary>
    public static ReadOnlySpan<byte> LostReply => "-TRYAGAIN the upload of the command was interrupted; nothing was executed\r\n"u8;

    public override int Level => FeatureLevel.V3;

    public static void Write(OperationWriter writer, in UploadManifest upload, IReadOnlyList<byte[]> keys)
    {
        writer.Begin(OperationTable.Get<UploadCommit>(), FirstKey - 1 + keys.Count);
        ReadOnlySpan<long> numbers =
        [
            upload.Id, upload.Length, upload.Checksum, upload.Commands, upload.From.Value, (long)upload.Scope, upload.Limits.WorkBytes,
            upload.Limits.MemoryBytes,
        ];
        foreach (var number in numbers) writer.Add(number);
        foreach (var key in keys) writer.Add(key);
    }

    /// <summary>Decodes valid arguments.</summary>
    public static UploadManifest ManifestOf(RequestArguments arguments) => new(
        UploadChunk.NumberAt(arguments, 1), (int)UploadChunk.NumberAt(arguments, 2), (uint)UploadChunk.NumberAt(arguments, 3),
        (int)UploadChunk.NumberAt(arguments, 4), new LogIndex(UploadChunk.NumberAt(arguments, 5)),
        (WriteScope)UploadChunk.NumberAt(arguments, 6),
        new LargeCommandLimits(UploadChunk.NumberAt(arguments, 7), UploadChunk.NumberAt(arguments, 8)));

    internal override int InnerNumbersOf(RequestArguments arguments) => ManifestOf(arguments).Commands;

    protected override string? Check(RequestArguments arguments) =>
        UploadChunk.NumberAt(arguments, 1) > 0
        && UploadChunk.NumberAt(arguments, 2) is > 0 and <= Limits.UploadBytesMax and var length
        && UploadChunk.NumberAt(arguments, 3) is >= 0 and <= uint.MaxValue
        && UploadChunk.NumberAt(arguments, 4) is > 0 and var commands && commands <= length
        && UploadChunk.NumberAt(arguments, 5) > 0
        && UploadChunk.NumberAt(arguments, 6) is >= 0 and <= (long)(WriteScope.AllKeys | WriteScope.Users)
        && UploadChunk.NumberAt(arguments, 7) is > 0 and <= LargeCommandLimits.WorkBytesMax
        && UploadChunk.NumberAt(arguments, 8) is > 0 and <= Limits.CommandMemoryBytesMax
            ? null
            : Errors.OutOfRange;

    /// <summary><see cref="EntryExecutor"/> runs the uploaded command instead, so this is reached only if there is none.</summary>
    internal override void Run(ref Execution x) => x.Reply.Raw(LostReply);
}

/// <summary>Describes a complete upload.</summary>
/// <param name="Id">Identifies the upload in its session.</param>
/// <param name="Length">The length of the encoded command.</param>
/// <param name="Checksum">The CRC-32C of the encoded command.</param>
/// <param name="Commands">1, plus the number of queued commands if it is a transaction.</param>
/// <param name="From">No chunk precedes this entry. The change stream searches for the chunks from here.</param>
/// <param name="Scope">What the command may write besides the listed keys.</param>
/// <param name="Limits">The limits under which the command runs.</param>
internal readonly record struct UploadManifest(
    long Id, int Length, uint Checksum, int Commands, LogIndex From, WriteScope Scope, LargeCommandLimits Limits);
