using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AkkaKv.Differential;

/// <summary>A pipelining client. It shares no code with the server, so that a fault in AkkaKv.Resp cannot hide itself.</summary>
internal sealed class Connection : IDisposable
{
    /// <summary>Echoed after each pipeline, to prove that every command got exactly one reply.</summary>
    private const string EndMarker = "end of pipeline";

    private readonly TcpClient _client = new() { NoDelay = true, ReceiveTimeout = 60_000 };
    private readonly BufferedStream _input;

    public Connection(int port)
    {
        _client.Connect(IPAddress.Loopback, port);
        _input = new BufferedStream(_client.GetStream());
    }

    /// <summary>If not zero, commands are sent one by one, each after this pause.</summary>
    public TimeSpan Pause { get; set; }

    public Reply Send(params string[] command) => Pipeline([command])[0];

    public List<Reply> Pipeline(IReadOnlyList<IReadOnlyList<string>> commands)
    {
        var batches = commands.Append(["ECHO", EndMarker]).Chunk(Pause == TimeSpan.Zero ? commands.Count + 1 : 1);
        return batches.SelectMany(Exchange).ToList() is [.. var replies, { Text: EndMarker }]
            ? replies
            : throw new IOException($"{_client.Client.RemoteEndPoint} sent a reply with a wrong length.");
    }

    public void Dispose()
    {
        _input.Dispose();
        _client.Dispose();
    }

    private List<Reply> Exchange(IReadOnlyList<IReadOnlyList<string>> commands)
    {
        Thread.Sleep(Pause);
        var request = new StringBuilder();
        foreach (var command in commands)
        {
            request.Append('*').Append(command.Count).Append("\r\n");
            foreach (var argument in command) request.Append('$').Append(argument.Length).Append("\r\n").Append(argument).Append("\r\n");
        }

        var sending = _client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(request.ToString())).AsTask();
        var replies = commands.Select(_ => Read()).ToList();
        sending.Wait();
        return replies;
    }

    private Reply Read()
    {
        var line = ReadLine();
        var (type, text) = (line[0], line[1..]);
        if (type is not ('$' or '=' or '*' or '~' or '%')) return new Reply(type, text);
        var length = int.Parse(text, CultureInfo.InvariantCulture);
        if (length < 0) return new Reply(type == '$' ? 'n' : 'N', "il");
        if (type is '*' or '~' or '%')
            return new Reply(type, "", [.. Enumerable.Range(0, type == '%' ? 2 * length : length).Select(_ => Read())]);
        var bytes = new byte[length + 2];
        _input.ReadExactly(bytes);
        return new Reply(type, Encoding.Latin1.GetString(bytes, 0, length));
    }

    private string ReadLine()
    {
        var line = new StringBuilder();
        for (int next; (next = _input.ReadByte()) != '\n';)
            line.Append(next >= 0 ? (char)next : throw new EndOfStreamException("The server closed the connection."));
        return line.ToString(0, line.Length - 1);
    }
}
