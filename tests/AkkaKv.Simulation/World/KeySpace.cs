using System.Globalization;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.World;

/// <summary>
/// The few keys that clients contend for. A key with too many writes of unknown outcome is retired, because each such write doubles the
/// work of the linearizability checker.
/// </summary>
internal sealed class KeySpace
{
    private const int UnknownMax = 5;

    private readonly ReferenceState _reference;
    private readonly string[] _keys;
    private readonly int[] _generations;
    private readonly SortedDictionary<string, int> _unknown = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string?> _seen = new(StringComparer.Ordinal);
    private long _value;

    /// <summary>The register kind of each key, as one letter. See <see cref="Register.Of"/>.</summary>
    private readonly string _kinds;

    /// <param name="count">The number of keys that do not expire.</param>
    /// <param name="reference">Records the history of the keys.</param>
    /// <param name="seed">Selects the register kinds.</param>
    /// <param name="kinds">The register kinds, if the seed does not select them.</param>
    public KeySpace(int count, ReferenceState reference, ulong seed, string? kinds)
    {
        _kinds = kinds ?? (seed % 16 == 15 ? "n" : (seed % 3) switch { 0 => "kfmf", 1 => "kles", _ => "ksem" });
        _reference = reference;
        _keys = new string[count + 1];
        _generations = new int[count + 1];
        for (var i = 0; i <= count; i++) Renew(i);
    }

    /// <summary>Returns whether the key may expire, which the linearizability checker's register does not model.</summary>
    public static bool Expires(string key) => key[0] is 'x' or 'y';

    public string Pick(Prng random) => _keys[random.Next(_keys.Length)];

    /// <summary>Returns a unique number, far enough from all others that increments do not collide.</summary>
    public string NextValue() => (_value += 1_000).ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the value of the key that a client saw most recently.</summary>
    public string? LastSeen(string key) => _seen.GetValueOrDefault(key);

    public void RecordSeen(string key, string? value) => _seen[key] = value;

    public void CountUnknown(string key)
    {
        _unknown[key] = _unknown.GetValueOrDefault(key) + 1;
        if (_unknown[key] < UnknownMax || Expires(key)) return;
        var index = Array.IndexOf(_keys, key);
        if (index >= 0) Renew(index);
    }

    private void Renew(int index)
    {
        // The last register expires, either as a key or as a hash field.
        var kind = index == _keys.Length - 1 ? "xy"[index % 2] : _kinds[index % _kinds.Length];
        _keys[index] = string.Create(CultureInfo.InvariantCulture, $"{kind}{index}.{_generations[index]++}");
        _reference.Watch(_keys[index]);
    }
}
