using System.Runtime.InteropServices;

namespace AkkaKv.Core.State;

/// <summary>What an entry has changed and published so far, and somebody wants to know. Belongs to the writer.</summary>
internal sealed class ChangeNotes
{
    private const int NotesKept = 1024;

    /// <summary>Each for one who wanted it then: a client may have its reply, and begin to listen, before the entry is done.</summary>
    private readonly List<(IChangeListener Listener, KeyChange Change)> _notes = [];

    /// <summary>Those who have wanted any.</summary>
    private readonly List<IChangeListener> _expectant = [];
    private readonly List<KeyChange> _ofOne = [];
    private readonly List<ScriptMessage> _messages = [];

    /// <summary>Who wants to know; null for nobody.</summary>
    public ChangeFeed? Feed { get; set; }

    /// <summary>Somebody listens to this entry.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Who has asked for what happens now.</summary>
    public IClientReplySink? Origin { get; set; }

    /// <summary>How far it goes.</summary>
    public Place End => new(_notes.Count, _messages.Count);

    /// <summary>The next entry is about to be applied.</summary>
    public void Begin() => IsOpen = Feed is not null && Feed.IsHeard();

    public void Add(int database, ReadOnlySpan<byte> key, KeyEvent what, ItemType? holds)
    {
        if (!IsOpen) return;
        foreach (var listener in Feed!.Listeners)
        {
            if (!listener.IsListening || !listener.Wants(database, key, what)) continue;
            var copy = _notes.Count > 0 && _notes[^1].Change.Key is { } last && key.SequenceEqual(last) ? last : key.ToArray();
            Add(listener, new KeyChange(database, copy, what, holds, Origin));
        }
    }

    /// <summary>All keys of a database are others, or gone.</summary>
    public void AddAll(int database)
    {
        if (!IsOpen) return;
        foreach (var listener in Feed!.Listeners)
        {
            if (!listener.IsListening) continue;
            Add(listener, new KeyChange(database, null, KeyEvent.Replaced, null, Origin));
            listener.OnDatabaseReplacing(database);
        }
    }

    /// <summary>A script says something to those who listen to a channel.</summary>
    public void Publish(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        if (Feed?.Audience?.Hears(isSharded, channel) == true)
            _messages.Add(new ScriptMessage(isSharded, channel.ToArray(), content.ToArray()));
    }

    /// <summary>What was noted from there on did not happen.</summary>
    public void TakeBack(Place from)
    {
        _notes.RemoveRange(from.Changes, _notes.Count - from.Changes);
        _messages.RemoveRange(from.Messages, _messages.Count - from.Messages);
    }

    /// <summary>The entry is applied.</summary>
    /// <param name="isNews">False for one that is so old that nobody waits for what was published then.</param>
    public void Tell(LogIndex index, bool isNews)
    {
        if (_messages.Count > 0)
        {
            if (isNews) Feed!.Audience?.OnPublished(index, CollectionsMarshal.AsSpan(_messages));
            Clear(_messages);
        }

        if (_expectant.Count == 0) return;
        foreach (var listener in _expectant)
        {
            foreach (var note in _notes)
            {
                if (note.Listener == listener) _ofOne.Add(note.Change);
            }

            listener.OnApplied(index, CollectionsMarshal.AsSpan(_ofOne));
            Clear(_ofOne);
        }

        _expectant.Clear();
        Clear(_notes);
    }

    private void Add(IChangeListener listener, in KeyChange change)
    {
        _notes.Add((listener, change));
        if (_expectant.Contains(listener)) return;
        _expectant.Add(listener);
        listener.OnChanging();
    }

    private static void Clear<T>(List<T> notes)
    {
        notes.Clear();
        if (notes.Capacity > NotesKept) notes.Capacity = NotesKept;
    }

    /// <summary>How much was noted before something.</summary>
    public readonly record struct Place(int Changes, int Messages);
}
