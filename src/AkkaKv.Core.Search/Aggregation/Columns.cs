using System.Runtime.InteropServices;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>The names of the values in a row, which is an array. Documents have one set of columns, and each GROUPBY another.</summary>
internal sealed class Columns(PipelineRun run)
{
    private const int ColumnBytes = 128;

    /// <summary>The name is null for the column of <c>LOAD *</c>, which holds a map of all fields.</summary>
    private readonly List<byte[]?> _names = [];
    private readonly Dictionary<byte[], int>.AlternateLookup<ReadOnlySpan<byte>> _positions = run.Comparer.NewMap<int>();
    private readonly SortedSet<int> _hidden = [];
    private readonly List<Value> _pairs = [];

    public int Count => _names.Count;

    public int? Find(ReadOnlySpan<byte> name) => _positions.TryGetValue(name, out var column) ? column : null;

    /// <summary>Returns the position of a column, which is new unless one has the name.</summary>
    public int Add(byte[]? name)
    {
        if (name is not null && !_positions.Dictionary.TryAdd(name, Count)) return _positions.Dictionary[name];
        run.Budget.Allocate(ColumnBytes + (name?.Length ?? 0));
        _names.Add(name);
        return Count - 1;
    }

    /// <summary>Frees a name for another column. The steps that already use this one keep it, but replies do not show it.</summary>
    public void Hide(byte[] name)
    {
        if (_positions.Dictionary.Remove(name, out var column)) _hidden.Add(column);
    }

    /// <summary>Returns the names and values that a row has, alternating. They are valid until the next call.</summary>
    /// <param name="selected">The columns to take; null for all.</param>
    public ReadOnlySpan<Value> PairsOf(Value[] row, int[]? selected = null)
    {
        _pairs.Clear();
        var count = run.Budget.Visit(2L * (selected?.Length ?? Count)) ? selected?.Length ?? Count : 0;
        for (var i = 0; i < count; i++)
        {
            var column = selected?[i] ?? i;
            if (row[column].Kind == ValueKind.Missing || (selected is null && _hidden.Contains(column))) continue;
            if (_names[column] is { } name) _pairs.AddRange(Value.Of(name), row[column]);
            else if (run.Budget.Scan(row[column].Size)) AddFields(row[column].Items);
        }

        return CollectionsMarshal.AsSpan(_pairs);
    }

    /// <summary>A column hides the field of the same name.</summary>
    private void AddFields(Value[] fields)
    {
        for (var i = 0; i < fields.Length; i += 2)
            if (Find(fields[i].Text) is null) _pairs.AddRange(fields.AsSpan(i, 2));
    }
}
