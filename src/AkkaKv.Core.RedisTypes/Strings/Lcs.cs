using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>
/// Replies with the longest common subsequence; with LEN, its length; with IDX, the ranges that match in both values, from last to first.
/// </summary>
internal sealed class Lcs() : Operation(
    77, "string", "LCS key1 key2 [LEN|IDX [MINMATCHLEN min-match-len] [WITHMATCHLEN]]",
    "Finds the longest common subsequence of two values.", CommandFlags.ReadOnly | CommandFlags.Slow, KeySpec.Two)
{
    protected override string? Check(RequestArguments arguments) => LcsOptions.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = LcsOptions.Read(x.Arguments);
        var (firstItem, secondItem) = (x.Find(x[1]), x.Find(x[2]));
        if (firstItem is { Type: not ItemType.String } || secondItem is { Type: not ItemType.String })
        {
            x.Reply.Error("ERR The specified keys must contain string values");
            return;
        }

        var first = firstItem is null ? default : firstItem.Value;
        var second = secondItem is null ? default : secondItem.Value;
        var words = CommonSubsequence.WorkOf(first.Length, second.Length);
        if (!x.Budget.TryChargeElements(words)) return;
        if (options.WantsLength)
        {
            x.Reply.Integer(CommonSubsequence.Measure(first, second));
            return;
        }

        // The pool rounds a short table up to a power of two.
        if (!x.Budget.TryAdmit(elements: 0, 2 * sizeof(ulong) * words)) return;
        var runs = CommonSubsequence.Find(first, second);
        var length = 0;
        foreach (var run in runs) length += run.Length;
        if (options.WantsIndexes)
        {
            WriteMatches(x.Reply, runs, length, options);
            return;
        }

        var common = new byte[length];
        foreach (var run in runs)
        {
            length -= run.Length;
            first.Slice(run.First, run.Length).CopyTo(common.AsSpan(length));
        }

        x.Reply.Bulk(common);
    }

    private static void WriteMatches(ReplyWriter reply, List<CommonRun> runs, int length, LcsOptions options)
    {
        runs.RemoveAll(run => run.Length < options.LengthMin);
        reply.Map(2);
        reply.Bulk("matches"u8);
        reply.Array(runs.Count);
        foreach (var run in runs)
        {
            reply.Array(options.WantsMatchLengths ? 3 : 2);
            foreach (var start in (ReadOnlySpan<int>)[run.First, run.Second])
            {
                reply.Array(2);
                reply.Integer(start);
                reply.Integer(start + run.Length - 1);
            }

            if (options.WantsMatchLengths) reply.Integer(run.Length);
        }

        reply.Bulk("len"u8);
        reply.Integer(length);
    }

    private struct LcsOptions
    {
        public bool WantsLength;
        public bool WantsIndexes;
        public bool WantsMatchLengths;
        public long LengthMin;
        public string? Error;

        public static LcsOptions Read(RequestArguments arguments)
        {
            var options = default(LcsOptions);
            for (var i = 3; i < arguments.Count && options.Error is null; i++)
            {
                if (arguments.Is(i, "LEN"u8)) options.WantsLength = true;
                else if (arguments.Is(i, "IDX"u8)) options.WantsIndexes = true;
                else if (arguments.Is(i, "WITHMATCHLEN"u8)) options.WantsMatchLengths = true;
                else if (!arguments.Is(i, "MINMATCHLEN"u8) || ++i == arguments.Count) options.Error = Errors.Syntax;
                else if (!RespNumber.TryParse(arguments[i], out options.LengthMin)) options.Error = Errors.NotAnInteger;
            }

            if (options is { WantsLength: true, WantsIndexes: true })
                options.Error ??= "ERR If you want both the length and indexes, please just use IDX.";
            return options;
        }
    }
}
