using System.Text;
using AkkaKv.Cli;
using AkkaKv.Resp;

namespace AkkaKv.Server.Tests.RoundTrip;

/// <summary>A client whose strings stand for arbitrary bytes, one per character. Any error reply fails the test.</summary>
internal sealed class BinaryClient(int port) : IDisposable
{
    private const int PipelineLength = 500;

    private readonly FailoverConnection _connection = Terminal.Connect([new ServerAddress("127.0.0.1", port)]);

    public static string TextOf(RespValue value) =>
        value.Kind == RespKind.Integer ? value.Text : Encoding.Latin1.GetString(value.Bytes.Span);

    public RespValue Send(params string[] command) => SendAll([command])[0];

    public List<RespValue> SendAll(IEnumerable<string[]> commands)
    {
        var replies = new List<RespValue>();
        foreach (var batch in commands.Chunk(PipelineLength))
        {
            foreach (var (command, reply) in batch.Zip(_connection.ExecuteAll([.. batch.Select(Encode)])))
            {
                if (reply.IsError)
                    Assert.Fail($"{string.Join(' ', command.Take(2))}: {reply.Text}");
                replies.Add(reply);
            }
        }

        return replies;
    }

    public void Dispose() => _connection.Dispose();

    private static ReadOnlyMemory<byte>[] Encode(string[] command) =>
        [.. command.Select(static argument => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(argument))];
}
