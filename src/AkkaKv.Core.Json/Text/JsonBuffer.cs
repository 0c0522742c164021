using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>Collects text in a pooled array, and charges for it. It stops growing when the budget is exhausted.</summary>
internal sealed class JsonBuffer(WorkBudget budget) : IDisposable
{
    private const int InitialBytes = 1024;

    private byte[] _bytes = [];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public JsonBuffer Add(char character) => Add([(byte)character]);

    public JsonBuffer Add(ReadOnlySpan<byte> text)
    {
        if (!budget.Allocate(text.Length)) return this;
        if (text.Length > _bytes.Length - Length) Grow(Length + text.Length);
        text.CopyTo(_bytes.AsSpan(Length));
        Length += text.Length;
        return this;
    }

    /// <summary>Adds the comma before an element or a member, unless none is needed.</summary>
    public JsonBuffer Separate() => Written is [.., not ((byte)'[' or (byte)'{' or (byte)',')] ? Add(',') : this;

    public void Truncate(int length)
    {
        Invariant.Holds(length >= 0 && length <= Length); // The rest of the pooled array holds the text of other commands.
        Length = length;
    }

    public void Dispose() => ScratchPool.Return(_bytes);

    private void Grow(int length)
    {
        var larger = ScratchPool.Rent<byte>(Math.Max(length, (int)Math.Clamp(2L * Length, InitialBytes, Array.MaxLength)));
        Written.CopyTo(larger);
        Dispose();
        _bytes = larger;
    }
}
