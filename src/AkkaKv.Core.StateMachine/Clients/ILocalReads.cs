using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>
/// Linearizable reads from this server's memory under its read lease (rule R7). Lock-free; may be called from any thread.
/// </summary>
public interface ILocalReads
{
    /// <summary>
    /// True if <see cref="KeyValueState.Users"/> has every change that was visible anywhere before this call (rule R36). Otherwise the
    /// caller sends a <see cref="ClientRead"/> for the users.
    /// </summary>
    internal bool HasCurrentUsers => TryRead(0, static (_, _) => { });

    /// <summary>Looks up one key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="read">
    /// Extracts the result from the item, which is null if the key is absent. It may run several times; only its last run counts, and only
    /// if the method returns true. It must read the value only once and must not throw if the value changes concurrently.
    /// </param>
    /// <param name="database">The database of the key.</param>
    /// <returns>
    /// False if there is no lease or an unapplied entry affects the key. The caller then sends a <see cref="ClientRead"/>.
    /// </returns>
    bool TryGet(ReadOnlySpan<byte> key, Action<Item?> read, int database = 0);

    /// <summary>Looks up one key like <see cref="TryGet"/>, but with a view it lends a string, and loads no cold value.</summary>
    /// <param name="view">The instance that stands for the string during the callback; null to get a copy.</param>
    internal bool TryBorrow(ReadOnlySpan<byte> key, Action<Item?> read, RecordItem? view, int database) => TryGet(key, read, database);

    /// <summary>
    /// Reads several keys at one instant. <paramref name="read"/> may run several times, and only its last run counts. It must not throw if
    /// the state changes concurrently.
    /// </summary>
    /// <returns>
    /// False if the read cannot be served immediately. The caller then sends a <see cref="ClientRead"/> for the whole store.
    /// </returns>
    bool TryRead<TArg>(TArg arg, Action<KeyValueState, TArg> read);
}
