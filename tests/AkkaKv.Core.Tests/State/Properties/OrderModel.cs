using System.Globalization;

namespace AkkaKv.Core.Tests.State;

/// <summary>A hash or a set as a plain list, with the rules for its order.</summary>
internal sealed class OrderModel(bool isSet)
{
    private readonly List<(string Name, string Value, long ExpireAt)> _elements = [];
    private bool _isConverted;

    public int Count => _elements.Count;

    /// <summary>False if the order is unspecified, because the value has exceeded a threshold.</summary>
    public bool IsOrdered => !_isConverted || IsSortedUpTo(512);

    public IEnumerable<string> Names => Listed.Select(static element => element.Name);

    /// <summary>The members, or each field followed by its value.</summary>
    public IEnumerable<string> Texts => isSet ? Names : Listed.SelectMany(static element => new[] { element.Name, element.Value });

    private int CountMax => isSet ? 128 : 512;

    private IEnumerable<(string Name, string Value, long ExpireAt)> Listed =>
        IsSortedUpTo(512) ? _elements.OrderBy(static element => long.Parse(element.Name, CultureInfo.InvariantCulture)) : _elements;

    /// <summary>Applies one HSET or SADD.</summary>
    public void Put(IReadOnlyList<(string Name, string Value)> elements)
    {
        foreach (var (name, value) in elements)
        {
            if (!IsInteger(name) && IsSortedUpTo(CountMax)) Rebuild();
            var index = _elements.FindIndex(element => element.Name == name);
            if (index < 0) _elements.Add((name, value, long.MaxValue));
            else _elements[index] = (name, value, long.MaxValue);
            _isConverted |= name.Length > 64 || value.Length > 64 || Count > CountMax || elements.Count > CountMax;
        }
    }

    public void Remove(IEnumerable<string> names)
    {
        _elements.RemoveAll(element => names.Contains(element.Name));
        _isConverted &= Count > 0;
    }

    public void Expire(string name, long expireAt)
    {
        var index = _elements.FindIndex(element => element.Name == name);
        if (index >= 0) _elements[index] = _elements[index] with { ExpireAt = expireAt };
    }

    public void AdvanceTo(long time) => Remove([.. _elements.Where(element => element.ExpireAt <= time).Select(element => element.Name)]);

    private static bool IsInteger(string name) =>
        long.TryParse(name, CultureInfo.InvariantCulture, out var number) && number.ToString(CultureInfo.InvariantCulture) == name;

    private bool IsSortedUpTo(int count) => isSet && Count <= count && _elements.TrueForAll(static element => IsInteger(element.Name));

    private void Rebuild()
    {
        var sorted = Listed.ToList();
        _elements.Clear();
        _elements.AddRange(sorted);
        _isConverted = false;
    }
}
