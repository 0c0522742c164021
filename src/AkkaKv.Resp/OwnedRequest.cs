using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// A request that does not depend on a connection's buffer. It owns a copy of the command name and the arguments.
/// </summary>
internal sealed class OwnedRequest
{
    private readonly byte[] _data;
    private readonly ArgumentRange[] _ranges;

    public OwnedRequest(string name, params ReadOnlySpan<ReadOnlyMemory<byte>> arguments)
    {
        var length = name.Length;
        foreach (var argument in arguments)
            length += argument.Length;
        _data = new byte[length];
        _ranges = new ArgumentRange[arguments.Length + 1];
        var end = Encoding.ASCII.GetBytes(name, _data);
        _ranges[0] = new ArgumentRange(0, end);
        for (var i = 0; i < arguments.Length; i++)
        {
            arguments[i].CopyTo(_data.AsMemory(end));
            _ranges[i + 1] = new ArgumentRange(end, arguments[i].Length);
            end += arguments[i].Length;
        }
    }

    /// <summary>Copies a parsed request.</summary>
    public OwnedRequest(RequestArguments arguments)
    {
        var length = 0;
        _ranges = new ArgumentRange[arguments.Count];
        for (var i = 0; i < arguments.Count; i++)
        {
            _ranges[i] = new ArgumentRange(length, arguments[i].Length);
            length += arguments[i].Length;
        }

        _data = new byte[length];
        for (var i = 0; i < arguments.Count; i++)
            arguments[i].CopyTo(_data.AsSpan(_ranges[i].Start));
    }

    public RequestArguments Arguments => new(_data, _ranges);

    /// <summary>The argument at <paramref name="index"/>. Index 0 is the command name.</summary>
    public ReadOnlyMemory<byte> this[int index] => _data.AsMemory(_ranges[index].Start, _ranges[index].Length);
}
