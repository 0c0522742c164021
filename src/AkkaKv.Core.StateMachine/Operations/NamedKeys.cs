using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Enumerates the keys among the arguments of a request, with its destination last.</summary>
internal ref struct NamedKeys(KeySpec keys, RequestArguments arguments)
{
    private readonly RequestArguments _arguments = arguments;
    private readonly int _step = keys.Step;
    private readonly int _last = keys.LastIn(arguments);
    private int _next = keys.FirstIn(arguments);
    private int _destination = keys.DestinationIn(arguments);
    private int _index;

    public readonly ReadOnlySpan<byte> Current => _arguments[_index];

    public readonly NamedKeys GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_next <= _last) (_index, _next) = (_next, _next + _step);
        else (_index, _destination) = (_destination, 0);
        return _index > 0;
    }
}
