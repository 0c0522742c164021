using System.Buffers;
using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Verification.Load;

/// <summary>
/// Templates for commands on collections. <c>name:#</c> expands to the name of the collection that a key belongs to, <c>key</c> to the key,
/// <c>value</c> to the value, <c>score</c> to a number that increases by one with each write of the key, and <c>random</c> to a
/// pseudo-random number. All other tokens are literal.
/// </summary>
/// <param name="Put">The write command.</param>
/// <param name="Get">The read command.</param>
/// <param name="Elements">The number of keys that share a collection.</param>
internal sealed record CollectionCommands(string Put, string Get, int Elements = CollectionCommands.DefaultElements)
{
    public const int DefaultElements = 1000;

    /// <summary>Whether a command with several <c>name:#</c> tokens makes their common part a hash tag, as cluster mode requires.</summary>
    public bool UsesHashTags { get; init; }
}

/// <summary>
/// RESP with <see cref="CollectionCommands"/>. The values returned by GET and HGET are verified; other replies are checked only for errors
/// and nil.
/// </summary>
/// <param name="data">The elements.</param>
/// <param name="commands">The command templates.</param>
/// <param name="waitFor">See <see cref="RespWire"/>.</param>
/// <param name="authCommand">The AUTH command that starts the connection; null for no authentication.</param>
internal sealed class CollectionWire(Dataset data, CollectionCommands commands, int waitFor = 0, string[]? authCommand = null)
    : WireProtocol(data)
{
    /// <summary>The smallest ten-digit number. Scores have a fixed width, and real clients send no leading zeros.</summary>
    private const long ScoreMin = 1_000_000_000;

    private const long ScoreRange = 9 * ScoreMin;

    private readonly ReplyScanner _scanner = new();
    private readonly Template _put = Template.Of(commands.Put, data.ValueBytes, commands.UsesHashTags);
    private readonly Template _get = Template.Of(commands.Get, data.ValueBytes, commands.UsesHashTags);

    private readonly byte[] _preface = authCommand is null ? [] : Encode(authCommand);

    private readonly bool _readsValues = commands.Get.Split(' ')[0] is "GET" or "HGET";

    /// <summary>Whether a write's reply has arrived and the reply to its WAIT is still pending.</summary>
    private bool _isWaitPending;
    private bool _isWriting;
    private byte[]? _keyBuffer;

    /// <summary>Whether the reply to AUTH is still pending.</summary>
    private bool _isAuthPending = authCommand is not null;

    public override int RequestBytesMax => 256 + Data.ValueBytes;

    public override ReadOnlySpan<byte> Preface => _preface;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        _isWriting = waitFor > 0;
        var length = Write(output, _put, key, version);
        if (_isWriting)
            length += Encoding.ASCII.GetBytes($"*3\r\n$4\r\nWAIT\r\n$1\r\n{waitFor}\r\n$1\r\n0\r\n", output[length..]);
        return length;
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        _isWriting = false;
        return Write(output, _get, key, version: 1); // The fill wrote version 1.
    }

    public override int SlotOf(int key, bool isPut)
    {
        var name = (isPut ? _put : _get).FirstKey!;
        _keyBuffer ??= new byte[Math.Max(_put.FirstKey!.Bytes.Length, _get.FirstKey!.Bytes.Length)];
        return HashSlot.Of(_keyBuffer.AsSpan(0, Write(_keyBuffer, name, key, version: 1)));
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        kind = ReplyKind.Unverified;
        text = default;
        var status = _scanner.Scan(input, out consumed);
        if (status != OperationStatus.Done)
            return status;

        var reply = input[..consumed];
        if (_isAuthPending && reply[0] != (byte)'-')
        {
            _isAuthPending = false;
            kind = ReplyKind.Intermediate;
            return status;
        }

        var isNil = reply[0] == (byte)'_' || (reply[0] is (byte)'$' or (byte)'*' && reply[1] == (byte)'-');
        if (reply[0] == (byte)'-')
            kind = ReplyKind.Error;
        else if (isNil)
            kind = ReplyKind.Nil;
        else if (_isWriting && !_isWaitPending)
            kind = ReplyKind.Intermediate;
        else if (reply[0] == (byte)'$' && _readsValues)
            kind = ReplyKind.Value;
        _isWaitPending = kind == ReplyKind.Intermediate;
        text = kind == ReplyKind.Value ? reply[(reply.IndexOf((byte)'\n') + 1)..^2] : reply[..^2];
        return OperationStatus.Done;
    }

    private static byte[] Encode(string[] command)
    {
        var request = new ArrayBufferWriter<byte>();
        RequestWriter.Write(request, command);
        return request.WrittenSpan.ToArray();
    }

    private int Write(Span<byte> output, Template template, int key, int version)
    {
        template.Bytes.CopyTo(output);
        var score = ((long)key * 7919) + version;
        foreach (var (placeholder, at) in template.Placeholders)
        {
            var target = output[at..];
            if (placeholder == Placeholder.Value)
                Data.WriteValue(target[..Data.ValueBytes], key, version);
            else if (placeholder == Placeholder.Score)
                Dataset.WriteDigits(target, ScoreMin + score);
            else if (placeholder == Placeholder.Random)
                Dataset.WriteDigits(target, ScoreMin + (score % ScoreRange * 618_033_989 % ScoreRange));
            else
                Dataset.WriteKey(target, placeholder == Placeholder.Key ? key : key / commands.Elements);
        }

        return template.Bytes.Length;
    }

    private enum Placeholder
    {
        Collection,
        Key,
        Value,
        Score,
        Random,
    }

    /// <summary>
    /// An encoded request with placeholders for the variable parts, so that it costs the load generator no more than a GET.
    /// </summary>
    private sealed record Template(byte[] Bytes, (Placeholder Placeholder, int At)[] Placeholders)
    {
        /// <summary>The unframed argument that decides the hash slot: the first <c>name:#</c>, or else the first argument.</summary>
        public Template? FirstKey { get; private init; }

        public static Template Of(string command, int valueBytes, bool usesHashTags)
        {
            var tokens = command.Split(' ');
            var names = Array.FindAll(tokens, static token => token.EndsWith('#'));
            var isTagged = usesHashTags && names.Length > 1;
            var firstKey = Of([names.FirstOrDefault() ?? tokens.ElementAtOrDefault(1) ?? ""], valueBytes, isTagged, isFramed: false);
            return Of(tokens, valueBytes, isTagged, isFramed: true) with { FirstKey = firstKey };
        }

        private static Template Of(string[] tokens, int valueBytes, bool isTagged, bool isFramed)
        {
            var text = new StringBuilder(isFramed ? $"*{tokens.Length}\r\n" : "");
            var placeholders = new List<(Placeholder, int)>();
            foreach (var token in tokens)
            {
                (string Prefix, Placeholder Placeholder, int Bytes) part = token switch
                {
                    "key" => ("", Placeholder.Key, Dataset.KeyBytes),
                    "value" => ("", Placeholder.Value, valueBytes),
                    "score" => ("", Placeholder.Score, Dataset.Digits),
                    "random" => ("", Placeholder.Random, Dataset.Digits),
                    [.. var name, '#'] => (isTagged ? name + '{' : name, Placeholder.Collection, Dataset.KeyBytes),
                    _ => (token, default, 0),
                };
                var suffix = isTagged && token.EndsWith('#') ? "}" : "";
                if (isFramed)
                    text.Append(CultureInfo.InvariantCulture, $"${part.Prefix.Length + part.Bytes + suffix.Length}\r\n");
                text.Append(part.Prefix);
                if (part.Bytes > 0)
                    placeholders.Add((part.Placeholder, text.Length));
                text.Append(' ', part.Bytes).Append(suffix).Append(isFramed ? "\r\n" : "");
            }

            return new Template(Encoding.ASCII.GetBytes(text.ToString()), [.. placeholders]);
        }
    }
}
