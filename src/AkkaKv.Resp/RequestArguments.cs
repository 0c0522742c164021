using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>The offset and length of one argument within a request's bytes.</summary>
internal readonly record struct ArgumentRange(int Start, int Length);

/// <summary>A view of one request's arguments, starting with the command name. Valid only as long as the underlying bytes.</summary>
internal readonly ref struct RequestArguments
{
    private readonly ReadOnlySpan<byte> _data;
    private readonly ReadOnlySpan<ArgumentRange> _ranges;

    /// <param name="data">The bytes that contain all arguments.</param>
    /// <param name="ranges">The location of each argument in <paramref name="data"/>.</param>
    public RequestArguments(ReadOnlySpan<byte> data, ReadOnlySpan<ArgumentRange> ranges)
    {
        _data = data;
        _ranges = ranges;
    }

    /// <summary>The number of arguments, including the command name. Zero for an empty request.</summary>
    public int Count => _ranges.Length;

    /// <summary>The bytes of argument <paramref name="index"/>; 0 is the name.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _data.Slice(_ranges[index].Start, _ranges[index].Length);
    }

    /// <summary>Returns the arguments from <paramref name="index"/> on as a request of their own.</summary>
    public RequestArguments From(int index) => new(_data, _ranges[index..]);

    /// <summary>A range of the arguments, as a request of its own.</summary>
    public RequestArguments Slice(int index, int count) => new(_data, _ranges.Slice(index, count));

    /// <summary>Returns a request with only the selected arguments.</summary>
    /// <param name="isIncluded">One flag per argument.</param>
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

    /// <summary>Returns whether the argument at <paramref name="index"/> equals <paramref name="token"/>, ignoring ASCII case.</summary>
    public bool Is(int index, ReadOnlySpan<byte> token) => Ascii.EqualsIgnoreCase(this[index], token);
}

/// <summary>A growable list of arguments that owns a copy of their bytes.</summary>
internal sealed class OwnedArguments
{
    private readonly ArrayBufferWriter<byte> _data = new();
    private readonly List<ArgumentRange> _ranges = [];

    /// <summary>
    /// Copies <paramref name="arguments"/>, substituting <paramref name="replacement"/> for the one at <paramref name="index"/>.
    /// </summary>
    public static OwnedArguments CopyReplacing(RequestArguments arguments, int index, ReadOnlySpan<byte> replacement)
    {
        var copy = new OwnedArguments();
        for (var i = 0; i < arguments.Count; i++)
            copy.Add(i == index ? replacement : arguments[i]);
        return copy;
    }

    /// <summary>A view of the arguments, valid until the next <see cref="Add"/>.</summary>
    public RequestArguments Arguments => new(_data.WrittenSpan, CollectionsMarshal.AsSpan(_ranges));

    public long MemoryBytes => _data.Capacity + (2L * sizeof(int) * _ranges.Capacity);

    public void Add(ReadOnlySpan<byte> argument)
    {
        _ranges.Add(new ArgumentRange(_data.WrittenCount, argument.Length));
        _data.Write(argument);
    }
}
