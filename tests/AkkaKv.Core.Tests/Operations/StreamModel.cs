using System.Globalization;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>A naive reference model of a stream with one consumer group, built on sorted lists and linear scans.</summary>
internal sealed class StreamModel
{
    private readonly SortedList<long, string> _entries = [];
    private readonly SortedList<long, (string Consumer, int Deliveries)> _pending = [];
    private readonly SortedSet<string> _consumers = new(StringComparer.Ordinal);
    private long _last;
    private long _delivered;

    public string Add(long id, string value)
    {
        if (id <= _last) return "-ERR The ID specified in XADD is equal or smaller than the target stream top item";
        _entries.Add(id, value);
        _last = id;
        return $"\"{id}-0\"";
    }

    public string Delete(long id) => _entries.Remove(id) ? "1" : "0";

    public string Trim(int length)
    {
        var count = Math.Max(0, _entries.Count - length);
        for (var i = 0; i < count; i++) _entries.RemoveAt(0);
        return $"{count}";
    }

    public string Range(long from, long to, int count) => List(_entries.Keys.Where(id => id >= from && id <= to).Take(count));

    public string Read(string consumer, int count)
    {
        _consumers.Add(consumer);
        var ids = _entries.Keys.Where(id => id > _delivered).Take(count).ToList();
        foreach (var id in ids) _pending[id] = (consumer, 1);
        if (ids.Count == 0) return "nil";
        _delivered = ids[^1];
        return $"[s, {List(ids)}]";
    }

    public string ReadAgain(string consumer, long after)
    {
        _consumers.Add(consumer);
        var ids = _pending.Where(pair => pair.Value.Consumer == consumer && pair.Key > after).Select(pair => pair.Key).ToList();
        foreach (var id in ids.Where(_entries.ContainsKey)) _pending[id] = (consumer, _pending[id].Deliveries + 1);
        return $"[s, {List(ids)}]";
    }

    public string Acknowledge(long id) => _pending.Remove(id) ? "1" : "0";

    public string Claim(string consumer, long id)
    {
        _consumers.Add(consumer);
        if (!_pending.TryGetValue(id, out var entry)) return "[]";
        if (!_entries.ContainsKey(id)) _pending.Remove(id);
        else _pending[id] = (consumer, entry.Deliveries + 1);
        return _entries.ContainsKey(id) ? List([id]) : "[]";
    }

    public string DeleteConsumer(string consumer)
    {
        var ids = _pending.Where(pair => pair.Value.Consumer == consumer).Select(pair => pair.Key).ToList();
        foreach (var id in ids) _pending.Remove(id);
        _consumers.Remove(consumer);
        return $"{ids.Count}";
    }

    public string Pending() => Join(_pending.Select(pair => $"[{pair.Key}-0, {pair.Value.Consumer}, 0, {pair.Value.Deliveries}]"));

    public string Summary()
    {
        var counts = _consumers.Select(name => (Name: name, Count: _pending.Values.Count(entry => entry.Consumer == name)));
        return _pending.Count == 0
            ? "[0, nil, nil, nil]"
            : $"[{_pending.Count}, {_pending.Keys[0]}-0, {_pending.Keys[^1]}-0, "
                + Join(counts.Where(pair => pair.Count > 0).Select(pair => $"[{pair.Name}, {pair.Count}]")) + "]";
    }

    private static string Join(IEnumerable<string> items) => string.Create(CultureInfo.InvariantCulture, $"[{string.Join(", ", items)}]");

    private string List(IEnumerable<long> ids) =>
        Join(ids.Select(id => _entries.TryGetValue(id, out var value) ? $"[{id}-0, [f, {value}]]" : $"[{id}-0, nil]"));
}
