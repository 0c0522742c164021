using System.Buffers;

namespace AkkaKv.Lua;

/// <summary>Implements <c>find</c>, <c>match</c>, <c>gmatch</c> and <c>gsub</c>.</summary>
internal static class StringSearch
{
    /// <summary>The surcharge for replacing one match, and for each escape in the replacement string.</summary>
    private const int ReplacementSteps = 3;

    /// <summary>The surcharge for calling a replacement function.</summary>
    private const int CallbackSteps = 12;

    /// <summary>The bytes that a vectorized search or comparison covers in one step.</summary>
    private const int BytesPerStep = 64;

    /// <summary>The price of finding and rejecting one offset in a plain search.</summary>
    private const int CandidateSteps = 3;

    private static readonly SearchValues<byte> Special = SearchValues.Create("^$*+?.([%-"u8);

    public static void Find(ref LuaCall call) => Search(ref call, isFind: true);

    public static void Match(ref LuaCall call) => Search(ref call, isFind: false);

    public static void MatchAll(ref LuaCall call)
    {
        var text = call.String(0);
        var pattern = call.String(1);
        var offset = 0;
        call.Meter.ChargeMemory(LuaHostFunction.CapturingBytes);
        call.Return(new LuaHostFunction("gmatch.next", Next) { Captured = [text, pattern] });

        void Next(ref LuaCall call)
        {
            var matcher = new PatternMatcher(
                text.Span, pattern.Span, stackalloc PatternMatcher.Capture[PatternMatcher.CapturesMax], call.Meter);
            for (; offset <= text.Length; offset++)
            {
                var end = matcher.MatchAt(offset);
                if (end < 0) continue;
                var begin = offset;
                offset = end > begin ? end : end + 1; // Advance after an empty match, so that it is not found again.
                PushCaptures(ref call, matcher, begin, end);
                return;
            }

            call.Return(default);
        }
    }

    public static void Replace(ref LuaCall call)
    {
        var text = call.String(0);
        var pattern = call.String(1).Span;
        var replacement = call[2];
        if (replacement.IsNumber) replacement = call.String(2);
        if (replacement.Object is not (LuaString or LuaTable or LuaFunction)) throw call.Wrong(2, "string/function/table expected");
        var max = call.Integer(3, text.Length + 1L);
        var isAnchored = !pattern.IsEmpty && pattern[0] == '^';
        var matcher = new PatternMatcher(
            text.Span, isAnchored ? pattern[1..] : pattern, stackalloc PatternMatcher.Capture[PatternMatcher.CapturesMax], call.Meter);
        var result = new ByteBuilder(call.Meter);
        var (offset, count, hostBytes) = (0, 0, call.Meter.HostBytes);
        while (count < max)
        {
            var end = matcher.MatchAt(offset);
            if (end >= 0)
            {
                count++;
                call.Meter.ChargePattern(ReplacementSteps);
                AddReplacement(ref call, ref result, matcher, replacement, text.Span, offset, end);
                call.Meter.HostBytes = hostBytes + result.Capacity; // The captures are garbage now.
            }

            if (end > offset) offset = end;
            else if (offset < text.Length) result.Add(text.Span[offset++]);
            else break;
            if (isAnchored) break;
        }

        result.Add(text.Span[offset..]);
        call.Push(result.ToLuaString());
        call.Push((double)count);
    }

    private static void Search(ref LuaCall call, bool isFind)
    {
        var text = call.String(0);
        var pattern = call.String(1).Span;
        var begin = (int)Math.Min(text.Length, Math.Max(0, StringLibrary.AbsolutePosition(call.Integer(2, 1), text.Length) - 1));
        if (isFind && !call[3].IsTrue) call.Meter.ChargePattern(pattern.Length / BytesPerStep);
        if (isFind && (call[3].IsTrue || !pattern.ContainsAny(Special)))
        {
            var found = call.Meter.HasPatternSurcharge
                ? FindByFirstByte(call.Meter, text.Span, pattern, begin)
                : FindByPrefix(call.Meter, text.Span, pattern, begin);
            if (found < 0)
            {
                call.Return(default);
                return;
            }

            call.Push(found + 1.0);
            call.Push((double)(found + pattern.Length));
            return;
        }

        var isAnchored = !pattern.IsEmpty && pattern[0] == '^';
        var matcher = new PatternMatcher(
            text.Span, isAnchored ? pattern[1..] : pattern, stackalloc PatternMatcher.Capture[PatternMatcher.CapturesMax], call.Meter);
        for (var offset = begin; offset <= text.Length; offset++)
        {
            var end = matcher.MatchAt(offset);
            if (end >= 0)
            {
                if (isFind)
                {
                    call.Push(offset + 1.0);
                    call.Push((double)end);
                }

                if (!isFind || matcher.CaptureCount > 0) PushCaptures(ref call, matcher, offset, end);
                return;
            }

            if (isAnchored) break;
        }

        call.Return(default);
    }

    /// <summary>
    /// Returns the offset of a plain substring, or -1. The subject may almost match at every offset, so each candidate is charged.
    /// </summary>
    private static int FindByFirstByte(Meter meter, ReadOnlySpan<byte> text, ReadOnlySpan<byte> needle, int begin)
    {
        if (needle.IsEmpty) return begin;
        for (var offset = begin; offset + needle.Length <= text.Length; offset++)
        {
            var next = text[offset..].IndexOf(needle[0]);
            meter.Charge(CandidateSteps + ((next < 0 ? text.Length - offset : next) / BytesPerStep));
            if (next < 0) break;
            offset += next;
            var common = text[offset..].CommonPrefixLength(needle);
            meter.ChargeScan(common);
            if (common == needle.Length) return offset;
        }

        return -1;
    }

    /// <summary>Like <see cref="FindByFirstByte"/>, at the prices without surcharge. It does not see the prefix's near matches.</summary>
    private static int FindByPrefix(Meter meter, ReadOnlySpan<byte> text, ReadOnlySpan<byte> needle, int begin)
    {
        const int PrefixLength = 16;
        var prefix = needle[..Math.Min(PrefixLength, needle.Length)];
        for (var offset = begin; offset + needle.Length <= text.Length; offset++)
        {
            var next = text[offset..].IndexOf(prefix);
            meter.Charge(1 + ((next < 0 ? text.Length - offset : next) / 8));
            if (next < 0 || offset + next + needle.Length > text.Length) break;
            offset += next;
            meter.ChargeScan(needle.Length);
            if (text[offset..].StartsWith(needle)) return offset;
        }

        return -1;
    }

    private static void PushCaptures(ref LuaCall call, scoped in PatternMatcher matcher, int begin, int end)
    {
        for (var i = 0; i < Math.Max(1, matcher.CaptureCount); i++) call.Push(matcher.GetCapture(i, begin, end));
    }

    private static void AddReplacement(
        ref LuaCall call, ref ByteBuilder result, scoped in PatternMatcher matcher, in LuaValue replacement, ReadOnlySpan<byte> text,
        int begin,
        int end)
    {
        if (replacement.Object is LuaString template)
        {
            AddTemplate(ref call, ref result, matcher, template.Span, text, begin, end);
            return;
        }

        LuaValue value;
        if (replacement.Object is LuaTable)
        {
            value = call.GetField(replacement, matcher.GetCapture(0, begin, end));
        }
        else
        {
            var captures = new LuaValue[Math.Max(1, matcher.CaptureCount)];
            for (var i = 0; i < captures.Length; i++) captures[i] = matcher.GetCapture(i, begin, end);
            call.Meter.ChargePattern(CallbackSteps);
            value = call.Call(replacement, captures);
        }

        if (!value.IsTrue) result.Add(text[begin..end]);
        else if (value.IsNumber || value.Object is LuaString) result.Add(TextOf(call, value));
        else throw new LuaException($"invalid replacement value (a {value.TypeName})");
    }

    private static ReadOnlySpan<byte> TextOf(in LuaCall call, in LuaValue value) =>
        value.IsNumber ? call.Meter.NewString(value.Number).Span : ((LuaString)value.Object!).Span;

    private static void AddTemplate(
        ref LuaCall call, ref ByteBuilder result, scoped in PatternMatcher matcher, ReadOnlySpan<byte> template, ReadOnlySpan<byte> text,
        int begin, int end)
    {
        while (template.IndexOf((byte)'%') is >= 0 and var percent && percent + 1 < template.Length)
        {
            call.Meter.ChargePattern(ReplacementSteps);
            result.Add(template[..percent]);
            var name = template[percent + 1];
            template = template[(percent + 2)..];
            if (name == '0') result.Add(text[begin..end]);
            else if (name is < (byte)'0' or > (byte)'9') result.Add(name);
            else result.Add(TextOf(call, matcher.GetCapture(name - '1', begin, end)));
        }

        result.Add(template);
    }
}
