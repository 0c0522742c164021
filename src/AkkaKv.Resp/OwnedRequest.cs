using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// A request that is built in memory rather than parsed from a connection. It owns a copy of the command name and the arguments.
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

    public RequestArguments Arguments => new(_data, _ranges);

    /// <summary>The argument at <paramref name="index"/>. Index 0 is the command name.</summary>
    public ReadOnlyMemory<byte> this[int index] => _data.AsMemory(_ranges[index].Start, _ranges[index].Length);
}
