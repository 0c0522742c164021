using System.Globalization;

namespace AkkaKv.Differential;

/// <summary>Removes from replies what may differ between two correct servers: unspecified order, random choices and the clock.</summary>
internal static class Normalizer
{
    /// <summary>The most that the two servers' clocks may differ while they run the same episode.</summary>
    private const long ClockToleranceMilliseconds = 30_000;

    /// <summary>Returns both replies in a form in which they are equal if they agree.</summary>
    /// <param name="encodings">Redis's encodings of the <see cref="Step.ListedKeys"/> that exist.</param>
    public static (Reply Expected, Reply Actual) Normalize(Step step, IReadOnlyList<string> encodings, Reply expected, Reply actual)
    {
        var isOrdered = encodings.Count > 0
            && encodings.All(encoding => encoding == "intset" || (encoding == "listpack" && step.Name is not ("SUNION" or "SDIFF")));
        if (!isOrdered) (expected, actual) = (Normalize(step, expected), Normalize(step, actual));
        else if (encodings.Contains("listpack") && step.Name is "SMEMBERS" or "SINTER" or "SSCAN")
            (expected, actual) = (SortLeadingIntegers(expected), SortLeadingIntegers(actual));

        if (step.Via == Via.Resp3Script) (expected, actual) = (SortMaps(expected), SortMaps(actual));
        return step.Name switch
        {
            "PTTL" or "PEXPIRETIME" or "HPTTL" or "HPEXPIRETIME" => (expected, Align(expected, actual, ClockToleranceMilliseconds)),
            "TTL" or "EXPIRETIME" or "HTTL" or "HEXPIRETIME" => (expected, Align(expected, actual, ClockToleranceMilliseconds / 1000)),
            _ => (expected, actual),
        };
    }

    private static Reply Normalize(Step step, Reply reply) => reply.IsError || reply.IsNull ? reply : step.Name switch
    {
        "SMEMBERS" or "SINTER" or "SUNION" or "SDIFF" or "HKEYS" or "HVALS" or "KEYS" or "HGETALL" =>
            Sort(reply, step.Name == "HGETALL" ? 2 : 1),
        "SCAN" or "SSCAN" or "HSCAN" or "ZSCAN" when !step.Has("100000") || step.Arguments[step.Name == "SCAN" ? 1 : 2] != "0" => Reply.Any,
        "SCAN" or "SSCAN" => reply.Map((item, _) => Sort(item, 1)),
        "HSCAN" or "ZSCAN" => reply.Map((item, _) => Sort(item, step.Has("NOVALUES") ? 1 : 2)),
        "SPOP" or "SRANDMEMBER" or "HRANDFIELD" or "ZRANDMEMBER" or "RANDOMKEY" or "DUMP" or "OBJECT IDLETIME" => Shape(reply),
        "VRANDMEMBER" => Shape(reply),
        "XADD" when step.Has("*") => Shape(reply),
        "XPENDING" when step.Arguments.Count > 3 => reply.Map((entry, _) => HideTimes(entry, 2)),
        "XREADGROUP" when step.Has("CLAIM") => HideIdleTimes(reply),
        "SORT" or "SORT_RO" when step.Has("nosort") && step.Arguments[1] == "set1" => Shape(reply),
        "XINFO STREAM" or "XINFO CONSUMERS" => HideTimeFields(reply),
        ['G', 'E', 'O', 'R' or 'S', ..] when !step.Has("ASC", "DESC") && (!step.Has("COUNT") || step.Has("ANY")) => Sort(reply, 1),
        _ => reply,
    };

    /// <summary>Sorts groups of <paramref name="width"/> items.</summary>
    private static Reply Sort(Reply reply, int width) => reply.Items is null ? reply : reply with
    {
        Items = [.. reply.Items.Chunk(width).OrderBy(group => group[0].ToString(), StringComparer.Ordinal).SelectMany(group => group)],
    };

    /// <summary>AkkaKv sorts a set whenever only integers are left in it. Redis does not, once the set has held another member.</summary>
    private static Reply SortLeadingIntegers(Reply reply)
    {
        if (reply.Items is null or [_, { Items: not null }]) return reply.Map((item, _) => SortLeadingIntegers(item));
        var integers = reply.Items.TakeWhile(item => long.TryParse(item.Text, CultureInfo.InvariantCulture, out var number)
            && number.ToString(CultureInfo.InvariantCulture) == item.Text).ToList();
        return reply with { Items = [.. integers.OrderBy(NumberOf), .. reply.Items.Skip(integers.Count)] };
    }

    /// <summary>A script returns a map or a set in the order of a Lua table, which is unspecified.</summary>
    private static Reply SortMaps(Reply reply)
    {
        reply = reply.Map((item, _) => SortMaps(item));
        return reply.Type is '%' or '~' ? Sort(reply, reply.Type == '%' ? 2 : 1) : reply;
    }

    private static Reply Shape(Reply reply) => reply.Items is null ? reply with { Text = "?" } : reply.Map((item, _) => Shape(item));

    private static Reply HideTimes(Reply entry, int position) => entry.Map((item, i) => i == position ? Coarse(item) : item);

    /// <summary>
    /// Retains only the order of magnitude, which distinguishes a time that a command set from one that the clock produced.
    /// </summary>
    private static Reply Coarse(Reply time) => time.Type != ':' || time.Text[0] == '-' ? time
        : time with { Text = time.Text.Length <= 5 ? "small" : $"{time.Text.Length} digits" };

    private static Reply HideIdleTimes(Reply reply) =>
        reply.Items is [_, _, { Type: ':' }, { Type: ':' }] ? HideTimes(reply, 2) : reply.Map((item, _) => HideIdleTimes(item));

    private static Reply HideTimeFields(Reply reply) => reply.Map((item, i) => (i % 2 == 1 ? reply[i - 1].Text : "") switch
    {
        "idle" or "inactive" or "seen-time" or "active-time" => Coarse(item),
        "pending" => item.Map((entry, _) => HideTimes(entry, entry.Items!.Count - 2)),
        _ => HideTimeFields(item),
    });

    /// <summary>Replaces times that are close to the expected ones by those. Round times were set absolutely and must be exact.</summary>
    private static Reply Align(Reply expected, Reply actual, long tolerance)
    {
        if (actual.Items is not null && actual.Items.Count == expected.Items?.Count)
            return actual.Map((item, i) => Align(expected[i], item, tolerance));
        if (expected.Type != ':' || actual.Type != ':') return actual;
        var (left, right) = (NumberOf(expected), NumberOf(actual));
        var isAbsolute = left % (tolerance > 1000 ? 100_000_000_000 : 100_000_000) <= 500;
        return left > 0 && right > 0 && !isAbsolute && Math.Abs(left - right) <= tolerance ? expected : actual;
    }

    private static long NumberOf(Reply reply) => long.Parse(reply.Text, CultureInfo.InvariantCulture);
}
