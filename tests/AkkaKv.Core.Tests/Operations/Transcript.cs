using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Runs transcripts of commands and expected replies, one per line: <c>HGET h field = "value"</c>. An array that follows <c>~</c> is
/// compared without regard to order.
/// </summary>
internal static class Transcript
{
    public static void Verify(TestLog log, string lines)
    {
        foreach (var line in lines.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = line.Split(" = ", 2);
            var (expected, reply) = (parts[1], log.Do(parts[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)));
            if (expected[0] == '~') (expected, reply) = (Sorted(expected[1..]), Sorted(reply));
            Assert.Equal($"{parts[0]} = {expected}", $"{parts[0]} = {reply}");
        }
    }

    /// <summary>Returns the validation error of a command, or null if it is valid.</summary>
    public static string? Validate(string command, int level = FeatureLevel.Current)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        return frame.Operation.Validate(frame.Arguments, keyBytesMax: 100, valueBytesMax: 100, Features.At(level));
    }

    public static string? ValidateLegacy(string command) => Validate(command, FeatureLevel.V2);

    /// <summary>Returns the work, in bytes, that a single-key read is charged.</summary>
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
