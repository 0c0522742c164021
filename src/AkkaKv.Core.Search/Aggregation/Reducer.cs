using System.Runtime.InteropServices;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>Computes one value for each group of a GROUPBY. The groups are numbered from 0, in the order of their first rows.</summary>
internal abstract class Reducer
{
    public abstract void Add(int group, Value[] row, PipelineRun run);

    /// <summary>Returns the value of a group, once, after all rows.</summary>
    public abstract Value ResultOf(int group, PipelineRun run);
}

/// <summary>A reducer with a state for each group, which starts as the default.</summary>
internal abstract class Reducer<TState> : Reducer
{
    private readonly List<TState?> _states = [];

    protected ref TState? StateOf(int group)
    {
        if (group == _states.Count) _states.Add(default);
        return ref CollectionsMarshal.AsSpan(_states)[group];
    }
}
