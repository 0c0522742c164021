using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Enumerates the slots of the keys that a request with a valid arity names. The change stream has no slot: each shard has its own.
/// </summary>
internal ref struct RequestSlots(KeySpec keys, RequestArguments arguments)
{
    private readonly RequestArguments _arguments = arguments;
    private readonly int _last = keys.LastIn(arguments);
    private int _next = keys.FirstIn(arguments);
    private int _destination = keys.DestinationIn(arguments);

    public int Current { get; private set; }

    public readonly RequestSlots GetEnumerator() => this;

    public bool MoveNext()
    {
        while (_next <= _last || _destination > 0)
        {
            var key = _arguments[_next <= _last ? _next : _destination];
            if (_next <= _last) _next += keys.Step;
            else _destination = 0;
            if (key.SequenceEqual(ChangeLogKey.Name)) continue;
            Current = HashSlot.Of(key);
            return true;
        }

        return false;
    }
}
