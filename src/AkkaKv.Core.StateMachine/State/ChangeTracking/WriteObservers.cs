using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// Sees every write to the databases while an entry is applied, on the thread that applies it. A rollback arrives as the opposite writes.
/// Removing the leftover keys of a slot that has moved away is not a write.
/// </summary>
internal interface IWriteObserver
{
    /// <summary>Called when a key is written. If the items are the same, its value is about to change, perhaps in place.</summary>
    /// <param name="database">The key's database, which may be <see cref="Databases.SystemDatabase"/>.</param>
    /// <param name="old">The previous item; null if the key is created.</param>
    /// <param name="item">The new item; null if the key is removed.</param>
    void OnWrite(int database, Item? old, Item? item);

    /// <summary>Called when all keys of a database are flushed, swapped or restored.</summary>
    void OnReplace(int database);
}

/// <summary>Sees a command of the log that has run on a table, also inside a script or a transaction.</summary>
internal delegate void CommandObserver(Operation operation, RequestArguments arguments, KeyTable table);

/// <summary>The observers of one set of <see cref="Databases"/>. An observer may remove itself while it is called.</summary>
internal sealed class WriteObservers(params IWriteObserver[] observers)
{
    private IWriteObserver[] _observers = observers;

    /// <summary>Grows with every write of a key, but not by the same amount on all replicas.</summary>
    public long Writes { get; private set; }

    /// <summary>Null unless the log is being salvaged.</summary>
    public CommandObserver? OnCommand { get; set; }

    public void Add(IWriteObserver observer) => _observers = [.. _observers, observer];

    public void Remove(IWriteObserver observer) => _observers = Array.FindAll(_observers, other => other != observer);

    public T? Find<T>()
        where T : class, IWriteObserver => (T?)Array.Find(_observers, static observer => observer is T);

    /// <inheritdoc cref="IWriteObserver.OnWrite"/>
    public void OnWrite(int database, Item? old, Item? item)
    {
        Writes++;
        foreach (var observer in _observers) observer.OnWrite(database, old, item);
    }

    /// <inheritdoc cref="IWriteObserver.OnReplace"/>
    public void OnReplace(int database)
    {
        foreach (var observer in _observers) observer.OnReplace(database);
    }
}
