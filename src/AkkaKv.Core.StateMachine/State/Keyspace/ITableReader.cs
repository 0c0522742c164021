namespace AkkaKv.Core.State;

/// <summary>What a <see cref="PointInTimeView"/> has for each table. Disposing it releases the unread items, on any thread.</summary>
internal interface ITableReader : IDisposable
{
    /// <inheritdoc cref="OldVersionReader.RetainedBytes"/>
    long RetainedBytes { get; }

    /// <inheritdoc cref="OldVersionReader.Measure"/>
    void Measure(KeyValueState state);
}
