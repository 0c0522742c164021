using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>Where one argument lies in the bytes that hold it.</summary>
public readonly record struct ArgumentRange(int Start, int Length);

/// <summary>The arguments of one request, the command's name first. A view: valid as long as the bytes it was read from.</summary>
public readonly ref struct RequestArguments
{
    private readonly ReadOnlySpan<byte> _data;
    private readonly ReadOnlySpan<ArgumentRange> _ranges;

    /// <param name="data">Holds all arguments.</param>
    /// <param name="ranges">Where each lies in there.</param>
    public RequestArguments(ReadOnlySpan<byte> data, ReadOnlySpan<ArgumentRange> ranges)
    {
        _data = data;
        _ranges = ranges;
    }

    /// <summary>The number of arguments, the name included. Zero for an empty line, which is no command at all.</summary>
    public int Count => _ranges.Length;

    /// <summary>The bytes of argument <paramref name="index"/>; 0 is the name.</summary>
    public ReadOnlySpan<byte> this[int index] => _data.Slice(_ranges[index].Start, _ranges[index].Length);

    /// <summary>The request that begins at an argument of this one.</summary>
    public RequestArguments From(int index) => new(_data, _ranges[index..]);

    /// <summary>A range of the arguments, as a request of its own.</summary>
    public RequestArguments Slice(int index, int count) => new(_data, _ranges.Slice(index, count));

    /// <summary>Some of the arguments, as if the client had sent no others.</summary>
    /// <param name="isIncluded">Says so of each.</param>
    public RequestArguments Where(ReadOnlySpan<bool> isIncluded)
    {
        var ranges = new List<ArgumentRange>();
        for (var i = 0; i < Count; i++)
        {
            if (isIncluded[i])
                ranges.Add(_ranges[i]);
        }

        return new RequestArguments(_data, ranges.ToArray());
    }

    /// <summary>True when an argument is this word, in any case.</summary>
    public bool Is(int index, ReadOnlySpan<byte> token) => Ascii.EqualsIgnoreCase(this[index], token);
}

/// <summary>Arguments in memory of their own.</summary>
public sealed class OwnedArguments
{
    private readonly ArrayBufferWriter<byte> _data = new();
    private readonly List<ArgumentRange> _ranges = [];

    /// <summary>Those of a request, with another one in a place.</summary>
    public static OwnedArguments CopyReplacing(RequestArguments arguments, int index, ReadOnlySpan<byte> replacement)
    {
        var copy = new OwnedArguments();
        for (var i = 0; i < arguments.Count; i++)
            copy.Add(i == index ? replacement : arguments[i]);
        return copy;
    }

    /// <summary>Valid until the next is added.</summary>
    public RequestArguments Arguments => new(_data.WrittenSpan, CollectionsMarshal.AsSpan(_ranges));

    public void Add(ReadOnlySpan<byte> argument)
    {
        _ranges.Add(new ArgumentRange(_data.WrittenCount, argument.Length));
        _data.Write(argument);
    }
}
