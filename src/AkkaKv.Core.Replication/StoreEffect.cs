using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>The operations that a replica requests from its host in order to apply entries.</summary>
internal static class StoreEffect
{
    /// <summary>
    /// Calls <see cref="ILargeWork.Execute"/> on another thread (rule R27). Result: <see cref="Replica.OnLargeWorkExecuted"/>.
    /// </summary>
    /// <param name="IsBrief">True for ordinary work that only may have to wait for cold values. It needs no thread of its own.</param>
    public sealed record ExecuteLargeWork(ILargeWork Work, bool IsBrief = false) : Effect;

    /// <summary>Call <see cref="LoadedValues.Load"/>, and then <see cref="Replica.OnValuesLoaded"/>.</summary>
    public sealed record LoadValues(LoadedValues Values) : Effect;

    /// <summary>Starts work that may wait for the disk on a reader thread. There is no result: its owner polls it.</summary>
    public sealed record RunOnReader(IValueReaders Readers, Action Work) : Effect
    {
        public void Start() => Readers.Start(Work, isForLog: false);
    }
}
