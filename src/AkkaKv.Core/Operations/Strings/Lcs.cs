using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Strings;

/// <summary>
/// Answers what two values have in common, in their order and with gaps; with LEN how long that is, with IDX the stretches of it from the
/// last to the first, with their places in both.
/// </summary>
internal sealed class Lcs() : Operation(
    77, "string", "LCS key1 key2 [LEN|IDX [MINMATCHLEN min-match-len] [WITHMATCHLEN]]",
    "Finds the longest common subsequence of two values.", CommandFlags.ReadOnly | CommandFlags.TakesLong, KeyPlaces.Two)
{
    public override string? Check(RequestArguments arguments) => Options.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = Options.Read(x.Arguments);
        var (firstItem, secondItem) = (x.Find(x[1]), x.Find(x[2]));
        if (firstItem is { Type: not ItemType.String } || secondItem is { Type: not ItemType.String })
        {
            x.Reply.Error("ERR The specified keys must contain string values");
            return;
        }

        var first = firstItem is null ? default : firstItem.Value;
        var second = secondItem is null ? default : secondItem.Value;
        if (!x.TryVisit(CommonSubsequence.WorkOf(first.Length, second.Length))) return;
        if (options.WantsLength)
        {
            x.Reply.Integer(CommonSubsequence.Measure(first, second));
            return;
        }

        var stretches = CommonSubsequence.Find(first, second);
        var length = 0;
        foreach (var stretch in stretches) length += stretch.Length;
        if (options.WantsPlaces)
        {
            Answer(x.Reply, stretches, length, options);
            return;
        }

        var common = new byte[length];
        foreach (var stretch in stretches)
        {
            length -= stretch.Length;
            first.Slice(stretch.First, stretch.Length).CopyTo(common.AsSpan(length));
        }

        x.Reply.Bulk(common);
    }

    private static void Answer(ReplyWriter reply, List<CommonStretch> stretches, int length, Options options)
    {
        stretches.RemoveAll(stretch => stretch.Length < options.LengthMin);
        reply.Map(2);
        reply.Bulk("matches"u8);
        reply.Array(stretches.Count);
        foreach (var stretch in stretches)
        {
            reply.Array(options.WantsLengths ? 3 : 2);
            foreach (var start in (ReadOnlySpan<int>)[stretch.First, stretch.Second])
            {
                reply.Array(2);
                reply.Integer(start);
                reply.Integer(start + stretch.Length - 1);
            }

            if (options.WantsLengths) reply.Integer(stretch.Length);
        }

        reply.Bulk("len"u8);
        reply.Integer(length);
    }

    private struct Options
    {
        public bool WantsLength;
        public bool WantsPlaces;
        public bool WantsLengths;
        public long LengthMin;
        public string? Error;

        public static Options Read(RequestArguments arguments)
        {
            var options = default(Options);
            for (var i = 3; i < arguments.Count && options.Error is null; i++)
            {
                if (arguments.Is(i, "LEN"u8)) options.WantsLength = true;
                else if (arguments.Is(i, "IDX"u8)) options.WantsPlaces = true;
                else if (arguments.Is(i, "WITHMATCHLEN"u8)) options.WantsLengths = true;
                else if (!arguments.Is(i, "MINMATCHLEN"u8) || ++i == arguments.Count) options.Error = Errors.Syntax;
                else if (!RespNumber.TryParse(arguments[i], out options.LengthMin)) options.Error = Errors.NotAnInteger;
            }

            if (options is { WantsLength: true, WantsPlaces: true })
                options.Error ??= "ERR If you want both the length and indexes, please just use IDX.";
            return options;
        }
    }
}
