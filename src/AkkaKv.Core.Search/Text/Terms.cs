using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>Turns words and tags into terms, the form in which an index holds them and a query looks for them.</summary>
internal static class Terms
{
    /// <summary>A term has no zero byte, which ends it in the index. This stands for one, as in modified UTF-8.</summary>
    private static ReadOnlySpan<byte> Zero => [0xC0, 0x80];

    /// <summary>Returns the most bytes that the term for a text can have.</summary>
    public static int BytesMax(int textBytes) => 2 * textBytes;

    public static byte[] Of(ReadOnlySpan<byte> text, bool keepsCase = false)
    {
        var term = new byte[BytesMax(text.Length)];
        return term[..Write(text, keepsCase, term)];
    }

    /// <summary>Writes the term for a text, and returns its length. Bytes that are not UTF-8 stay as they are.</summary>
    public static int Write(ReadOnlySpan<byte> text, bool keepsCase, Span<byte> term)
    {
        var length = 0;
        for (int at = 0, taken; at < text.Length; at += taken)
        {
            var next = text[at];
            if (next >= 0x80 && !keepsCase && Rune.DecodeFromUtf8(text[at..], out var letter, out taken) == OperationStatus.Done)
            {
                length += new Rune(LetterCase.ToLower(letter.Value)).EncodeToUtf8(term[length..]);
                continue;
            }

            taken = 1;
            if (next == 0) (term[length++], term[length++]) = (Zero[0], Zero[1]);
            else term[length++] = !keepsCase && char.IsAsciiLetterUpper((char)next) ? (byte)(next | 0x20) : next;
        }

        return length;
    }

    /// <summary>Returns the text of a term, apart from its letter case.</summary>
    public static byte[] TextOf(ReadOnlySpan<byte> term)
    {
        var (text, length) = (new byte[term.Length], 0);
        for (var at = 0; at < term.Length; at++)
        {
            var isZero = term[at] == Zero[0] && at + 1 < term.Length && term[at + 1] == Zero[1];
            text[length++] = isZero ? (byte)0 : term[at];
            if (isZero) at++;
        }

        return length == text.Length ? text : text[..length];
    }
}
