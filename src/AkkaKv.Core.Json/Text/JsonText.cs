using System.Buffers;

namespace AkkaKv.Core.Json;

/// <summary>
/// Finds the ends of values in compact text: valid JSON without white space, with the fewest escapes, and with numbers as
/// <see cref="JsonNumber"/> formats them. <see cref="JsonParser"/> produces it, documents store it, and JSON.GET returns it.
/// </summary>
internal static class JsonText
{
    /// <summary>The deepest nesting of arrays and objects. Redis loads nothing deeper, and the limit bounds all recursion.</summary>
    public const int DepthMax = 127;

    private static readonly SearchValues<byte> Structure = SearchValues.Create("\"[]{}"u8);
    private static readonly SearchValues<byte> Numbers = SearchValues.Create("0123456789,.-e"u8);

    /// <summary>Returns the offset after the value at an offset; -1 if a string or container does not end within the text.</summary>
    public static int EndOfValue(ReadOnlySpan<byte> text, int start)
    {
        if (text[start] == '"') return EndOfString(text, start);
        if (text[start] is (byte)'[' or (byte)'{') return EndOfContainer(text, start);
        var length = text[start..].IndexOfAny((byte)',', (byte)']', (byte)'}');
        return length < 0 ? text.Length : start + length;
    }

    /// <summary>Returns the offset after the closing quote that matches the one at an offset; -1 if there is none.</summary>
    public static int EndOfString(ReadOnlySpan<byte> text, int start)
    {
        for (var at = start + 1; at < text.Length; at += 2)
        {
            var next = text[at..].IndexOfAny(text[start], (byte)'\\');
            if (next < 0) break;
            at += next;
            if (text[at] != '\\') return at + 1;
        }

        return -1;
    }

    /// <summary>Returns the length of the array at the start of a text if it holds only numbers; otherwise -1.</summary>
    public static int EndOfNumbers(ReadOnlySpan<byte> text) =>
        text[0] == '[' && text[1..].IndexOfAnyExcept(Numbers) + 1 is var end && text[end] == ']' ? end + 1 : -1;

    /// <summary>Returns the offset of an element in an array that holds only numbers; the array's length if it has fewer.</summary>
    public static int StartOfNumber(ReadOnlySpan<byte> array, long index)
    {
        // The commas of whole blocks are counted with vector instructions.
        const int BlockBytes = 256;
        var at = 1;
        while (array.Length - at >= BlockBytes && array.Slice(at, BlockBytes).Count((byte)',') is var commas && commas < index)
            (at, index) = (at + BlockBytes, index - commas);
        for (; index > 0 && at < array.Length; at++) index -= array[at] == ',' ? 1 : 0;
        return at;
    }

    public static bool IsClosing(byte character) => character is (byte)']' or (byte)'}';

    private static int EndOfContainer(ReadOnlySpan<byte> text, int start)
    {
        var (at, depth) = (start + 1, 1);
        while (depth > 0 && at >= 0)
        {
            var next = text[at..].IndexOfAny(Structure);
            if (next < 0) return -1;
            at += next;
            if (text[at] == '"') at = EndOfString(text, at);
            else depth += IsClosing(text[at++]) ? -1 : 1;
        }

        return at;
    }
}
