using System.Globalization;
using System.Text;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Converts between replies and Lua values, as Redis does.</summary>
internal static class ScriptReplies
{
    /// <summary>The deepest nesting of arrays; deeper ones become errors. It is part of the replicated state machine.</summary>
    private const int DepthMax = 30;

    /// <summary>The memory for each byte of a text that is decoded, and encoded again for the reply.</summary>
    private const int DecodedBytes = 8;

    private const int ShortTextBytesMax = 1024;

    private static readonly LuaValue OkField = "ok";
    private static readonly LuaValue ErrorField = "err";
    private static readonly LuaValue DoubleField = "double";
    private static readonly LuaValue MapField = "map";
    private static readonly LuaValue SetField = "set";
    private static readonly LuaValue BigNumberField = "big_number";
    private static readonly LuaValue VerbatimField = "verbatim_string";
    private static readonly LuaValue StringField = "string";
    private static readonly LuaValue FormatField = "format";

    /// <summary>Creates the table that represents an error.</summary>
    public static LuaValue Error(ref LuaCall call, string text) =>
        Table(ref call, ErrorField, call.NewString(Encoding.UTF8.GetBytes(text)));

    /// <summary>Takes one RESP2 or RESP3 reply from the front of what a <see cref="ReplyWriter"/> wrote.</summary>
    public static LuaValue Read(ref LuaCall call, scoped ref ReadOnlySpan<byte> replies)
    {
        var end = replies.IndexOf((byte)'\n') + 1;
        var type = replies[0];
        var line = replies[1..(end - 2)];
        replies = replies[end..];
        switch (type)
        {
            case (byte)'+': return Table(ref call, OkField, call.NewString(line));
            case (byte)'-': return Table(ref call, ErrorField, call.NewString(line));
            case (byte)'_': return LuaValue.Nil;
            case (byte)'#': return line[0] == (byte)'t';
            case (byte)',': return Table(ref call, DoubleField, DoubleOf(line));
            case (byte)'(': return Table(ref call, BigNumberField, call.NewString(line));
        }

        Invariant.Holds(RespNumber.TryParse(line, out var number));
        if (type == (byte)':') return (double)number;
        if (number < 0) return false;
        switch (type)
        {
            case (byte)'$': return Text(ref call, ref replies, (int)number);
            case (byte)'=':
                var format = call.NewString(replies[..3]);
                replies = replies[4..];
                var verbatim = call.NewTable(fields: 2);
                verbatim[StringField] = Text(ref call, ref replies, (int)number - 4);
                verbatim[FormatField] = format;
                return Table(ref call, VerbatimField, verbatim);
            case (byte)'%':
                var map = call.NewTable(fields: (int)number);
                for (; number > 0; number--)
                {
                    var key = Read(ref call, ref replies);
                    map[key] = Read(ref call, ref replies);
                }

                return Table(ref call, MapField, map);
            case (byte)'~':
                var set = call.NewTable(fields: (int)number);
                for (; number > 0; number--) set[Read(ref call, ref replies)] = true;
                return Table(ref call, SetField, set);
            default:
                var list = call.NewTable((int)number);
                for (var i = 1; i <= number; i++) list[i] = Read(ref call, ref replies);
                return list;
        }
    }

    /// <summary>Writes a script's result. The script is charged for it, because one table can occur in another many times.</summary>
    /// <param name="isResp3">True if the script selected RESP3, which has booleans.</param>
    public static void Write(ref LuaCall call, LuaValue value, ReplyWriter reply, bool isResp3, int depth = 0)
    {
        call.Work(reply.IsTooLong ? call.StepsLeft + 1 : 2);
        if (value.TryGetString(out var text)) reply.Bulk(Charged(ref call, text));
        else if (value.TryGetNumber(out var number)) reply.Integer(ToInteger(number));
        else if (value.TryGetTable(out var table)) Write(ref call, table, reply, isResp3, depth);
        else if (value.Type == LuaType.Boolean && isResp3) reply.Boolean(value.IsTrue);
        else if (value.Type == LuaType.Boolean && value.IsTrue) reply.Integer(1);
        else reply.Null();
    }

    /// <summary>Returns the memory that replying with <see cref="TextOf"/> takes.</summary>
    public static long BytesOfText(in LuaOutcome outcome) =>
        (outcome.Value.TryGetTable(out var table) ? table[ErrorField] : outcome.Value).TryGetString(out var text)
            ? (long)DecodedBytes * text.Length
            : 0;

    /// <summary>Returns the text of an uncaught error.</summary>
    public static string TextOf(in LuaOutcome outcome)
    {
        if (outcome.Value.TryGetTable(out var table) && table[ErrorField].TryGetString(out var error)) return error.ToString();
        return "ERR " + outcome.Message;
    }

    private static void Write(ref LuaCall call, LuaTable table, ReplyWriter reply, bool isResp3, int depth)
    {
        call.Work(8);
        if (table[ErrorField].TryGetString(out var error))
        {
            reply.Error(Decode(ref call, error, reply));
        }
        else if (table[OkField].TryGetString(out var ok))
        {
            reply.SimpleString(WithoutLineEnds(Charged(ref call, ok)));
        }
        else if (table[DoubleField].TryGetNumber(out var number))
        {
            DoubleText.Write(reply, number, ((ScriptCalls)call.Host!).Context.Features);
        }
        else if (table[BigNumberField].TryGetString(out var large))
        {
            reply.BigNumber(WithoutLineEnds(Charged(ref call, large)));
        }
        else if (table[VerbatimField].TryGetTable(out var verbatim) && verbatim[StringField].TryGetString(out var text))
        {
            reply.Verbatim(Decode(ref call, text, reply));
        }
        else if (depth == DepthMax)
        {
            reply.Error("ERR reached lua stack limit");
        }
        else if (table[MapField].TryGetTable(out var map))
        {
            reply.Map(CountOf(ref call, map));
            WriteFields(ref call, map, reply, hasValues: true, isResp3, depth);
        }
        else if (table[SetField].TryGetTable(out var set))
        {
            reply.Set(CountOf(ref call, set));
            WriteFields(ref call, set, reply, hasValues: false, isResp3, depth);
        }
        else
        {
            WriteList(ref call, table, reply, isResp3, depth);
        }
    }

    /// <summary>An array ends before its first nil.</summary>
    private static void WriteList(ref LuaCall call, LuaTable table, ReplyWriter reply, bool isResp3, int depth)
    {
        var count = 0;
        while (!table[count + 1].IsNil) count++;
        call.Work(count);
        reply.Array(count);
        for (var i = 1; i <= count; i++) Write(ref call, table[i], reply, isResp3, depth + 1);
    }

    private static void WriteFields(ref LuaCall call, LuaTable table, ReplyWriter reply, bool hasValues, bool isResp3, int depth)
    {
        for (var key = LuaValue.Nil; table.TryNext(key, out key, out var value);)
        {
            Write(ref call, key, reply, isResp3, depth + 1);
            if (hasValues) Write(ref call, value, reply, isResp3, depth + 1);
        }
    }

    private static int CountOf(ref LuaCall call, LuaTable table)
    {
        var count = 0;
        for (var key = LuaValue.Nil; table.TryNext(key, out key, out _); count++) call.Work(2);
        return count;
    }

    private static string Decode(ref LuaCall call, LuaString text, ReplyWriter reply)
    {
        // A reply that is too long ends the script. The limit on its length allows for two copies.
        if (text.Length > ShortTextBytesMax && reply.Length + (DecodedBytes / 2L * text.Length) > reply.LengthMax) reply.LengthMax = -1;
        if (reply.IsTooLong) call.Work(call.StepsLeft + 1);
        return BoundedText.Unbounded(Charged(ref call, text));
    }

    private static ReadOnlySpan<byte> Charged(ref LuaCall call, LuaString text)
    {
        call.Work(text.Length / ScriptEngine.WorkPerStep);
        return text.Span;
    }

    private static LuaValue Text(ref LuaCall call, scoped ref ReadOnlySpan<byte> replies, int length)
    {
        var text = call.NewString(replies[..length]);
        replies = replies[(length + 2)..];
        return text;
    }

    private static LuaTable Table(ref LuaCall call, in LuaValue field, in LuaValue value)
    {
        var table = call.NewTable(fields: 1);
        table[field] = value;
        return table;
    }

    /// <summary>Converts as Redis does on x86: a number outside the 64-bit range becomes the smallest integer.</summary>
    private static long ToInteger(double number) => number is >= long.MinValue and < -(double)long.MinValue ? (long)number : long.MinValue;

    private static double DoubleOf(ReadOnlySpan<byte> text) =>
        text[^1] == 'f' ? (text[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity)
        : double.Parse(text, CultureInfo.InvariantCulture);

    private static ReadOnlySpan<byte> WithoutLineEnds(ReadOnlySpan<byte> text)
    {
        if (text.IndexOfAny((byte)'\r', (byte)'\n') < 0) return text;
        var line = text.ToArray();
        line.AsSpan().Replace((byte)'\r', (byte)' ');
        line.AsSpan().Replace((byte)'\n', (byte)' ');
        return line;
    }
}
