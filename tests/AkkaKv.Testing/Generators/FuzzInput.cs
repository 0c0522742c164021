using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Testing;

/// <summary>
/// Generates fuzz input: commands with ill-fitting arguments, and occasional malformed requests. Arguments are derived from each command's
/// syntax, so new commands are covered automatically. The same seed produces the same bytes.
/// </summary>
internal sealed class FuzzInput(int seed)
{
    /// <summary>
    /// The gateway commands that do not disrupt other clients. None blocks indefinitely, because the server buffers only a megabyte from a
    /// blocked client and would not notice the disconnect of one that has sent more.
    /// </summary>
    private static readonly string[] GatewayCommands =
    [
        "MULTI", "EXEC", "EXEC", "DISCARD", "WATCH key [key ...]", "UNWATCH", "SUBSCRIBE key [key ...]", "UNSUBSCRIBE [key ...]",
        "PSUBSCRIBE key [key ...]", "SSUBSCRIBE key", "PUBLISH key value", "PUBSUB NUMSUB key", "HELLO [3] [SETNAME name]", "RESET",
        "SELECT number", "CLIENT TRACKING ON [BCAST] [PREFIX key] [OPTIN] [NOLOOP] [REDIRECT number]", "CLIENT CACHING YES",
        "CLIENT REPLY SKIP", "CLIENT LIST [ID number]", "CLIENT SETNAME name", "INFO [section]", "COMMAND INFO [name]", "WAIT number 1",
        "COMMAND GETKEYS name [key ...]", "EVAL script number [key ...]", "EVAL_RO script number [key ...]", "SCRIPT LOAD script",
        "XREAD [COUNT number] STREAMS akkakv:changes number", "MEMORY USAGE key [SAMPLES number]", "LATENCY HISTOGRAM [name]", "ECHO value",
    ];

    private static readonly string[] Values =
    [
        "", "0", "1", "2", "3", "-1", "10", "255", "65535", "4294967296", "9223372036854775807", "-9223372036854775808",
        "18446744073709551616", "1.5", "-0.0", "1e308", "1e-400", "inf", "-inf", "nan", "(1", "[a", "(", "-", "+", "*", "$", ">", "?",
        "0-0", "1-1", "1-*", "a", "b", "ab", "[a-", "[^", "\\", "\r\n", "\0", "\u00FF\u00FE", "u8", "i64", "#1", "key", "KEYS",
        "return redis.call(unpack(ARGV))", "return redis.call('SET', KEYS[1], ARGV[1])", "return {KEYS, {}, {ok='x'}, 1.5, false}",
        "return redis.pcall('GET')", "return (",
    ];

    private readonly string[] _lines =
    [
        .. GatewayCommands,
        .. OperationTable.All
            .Where(operation => !operation.Is(
                CommandFlags.Internal | CommandFlags.Composed | CommandFlags.Blocking | CommandFlags.Dangerous | CommandFlags.Admin))
            .Select(operation => $"{operation.Name.Replace('|', ' ')} {operation.Syntax}"),
    ];

    private readonly Random _random = new(seed);

    /// <summary>Appends a request that is valid RESP, although the command may be invalid.</summary>
    public void WriteRequest(ArrayBufferWriter<byte> output)
    {
        var arguments = new List<string>();
        foreach (var token in _lines[_random.Next(_lines.Length)].Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var isOptional = arguments.Count > 0 && token[0] == '[';
            var name = token.Trim('[', ']', '.', '|');
            var isOmitted = arguments.Count > 0 && _random.Next(isOptional ? 2 : 40) == 0;
            if (name.Length == 0 || isOmitted)
                continue;
            arguments.Add(arguments.Count == 0 ? name : ArgumentFor(name));
            while (arguments.Count > 1 && _random.Next(12) == 0)
                arguments.Add(ArgumentFor("value"));
        }

        RequestWriter.Write(output, [.. arguments.Select(token => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(token))]);
    }

    /// <summary>Appends a corrupted or truncated request. The server cannot parse anything after it.</summary>
    public void WriteMalformedRequest(ArrayBufferWriter<byte> output)
    {
        var request = new ArrayBufferWriter<byte>();
        WriteRequest(request);
        var bytes = request.WrittenSpan.ToArray();
        for (var changes = _random.Next(1, 5); changes > 0; changes--)
        {
            ref var changed = ref bytes[_random.Next(Math.Min(bytes.Length, 30))];
            changed = _random.Next(3) == 0 ? (byte)_random.Next(256) : "*$\r\n0179-x"u8[_random.Next(10)];
        }

        output.Write(bytes.AsSpan(0, _random.Next(3) == 0 ? _random.Next(bytes.Length) : bytes.Length));
    }

    public int Next(int max) => _random.Next(max);

    private string ArgumentFor(string name) => name switch
    {
        "key" or "destination" or "source" or "newkey" => $"k{_random.Next(12)}",
        _ when char.IsAsciiLetterUpper(name[0]) && _random.Next(20) > 0 => name.Split('|')[_random.Next(name.Split('|').Length)],
        _ when _random.Next(200) == 0 => new string('v', _random.Next(20_000)),
        _ when _random.Next(2) == 0 => _random.Next(-3, 12).ToString(System.Globalization.CultureInfo.InvariantCulture),
        _ => Values[_random.Next(Values.Length)],
    };
}
