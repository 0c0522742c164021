using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Commands and what they must answer, one a line: <c>HGET h field = "value"</c>. Behind <c>~</c> stands an array whose order does not
/// matter.
/// </summary>
internal static class Conversation
{
    public static void Hold(TestLog log, string lines)
    {
        foreach (var line in lines.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = line.Split(" = ", 2);
            var (expected, reply) = (parts[1], log.Do(parts[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)));
            if (expected[0] == '~') (expected, reply) = (Sorted(expected[1..]), Sorted(reply));
            Assert.Equal($"{parts[0]} = {expected}", $"{parts[0]} = {reply}");
        }
    }

    /// <summary>Why a command cannot be tried at all; null when it can.</summary>
    public static string? Objection(string command)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        return frame.Operation.Validate(frame.Arguments, keyBytesMax: 100, valueBytesMax: 100);
    }

    /// <summary>What a read of one key looks at, in bytes.</summary>
    public static long WorkOf(TestLog log, string command)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        using var reply = new ReplyWriter { IsResp3 = true };
        return frame.Operation.Read(frame.Arguments, log.State.Find(frame.Arguments[1]), reply, new ReadEnvironment(1_000_000));
    }

    private static string Sorted(string array) => $"[{string.Join(", ", array[1..^1].Split(", ").Order(StringComparer.Ordinal))}]";
}
