using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>A parsed value of notify-keyspace-events.</summary>
/// <param name="Text">The value as CONFIG GET shows it.</param>
/// <param name="Kinds">The event classes that are published.</param>
/// <param name="OfKeys">K: publish on a channel per key, <c>__keyspace@0__:key</c>, with the event as the message.</param>
/// <param name="OfEvents">E: publish on a channel per event, <c>__keyevent@0__:del</c>, with the key as the message.</param>
public sealed record NotifiedEvents(string Text, KeyEvents Kinds, bool OfKeys, bool OfEvents)
{
    /// <summary>The classes that <c>A</c> expands to. The module class <c>d</c> is accepted but has no events.</summary>
    private const string All = "g$lshzxetd";
    private const string Others = "KEmnoc";

    /// <summary>No notifications, which is Redis's default.</summary>
    public static readonly NotifiedEvents None = new("", KeyEvents.None, false, false);

    /// <summary>Parses Redis's flag characters. Returns null if any character is unknown.</summary>
    public static NotifiedEvents? Read(string text)
    {
        if (text.AsSpan().ContainsAnyExcept(All + Others + 'A'))
            return null;

        text = text.Replace("A", All, StringComparison.Ordinal);
        var common = string.Concat(All.Where(text.Contains));
        var others = string.Concat(Others.Where(text.Contains));
        var kinds = common.Concat(others).Aggregate(KeyEvents.None, static (kinds, character) => kinds | KindOf(character));
        return new NotifiedEvents((common == All ? "A" : common) + others, kinds, others.Contains('K'), others.Contains('E'));
    }

    private static KeyEvents KindOf(char character) => character switch
    {
        'g' => KeyEvents.Generic,
        '$' => KeyEvents.String,
        'l' => KeyEvents.List,
        's' => KeyEvents.Set,
        'h' => KeyEvents.Hash,
        'z' => KeyEvents.SortedSet,
        't' => KeyEvents.Stream,
        'd' => KeyEvents.Module,
        'x' => KeyEvents.Expired,
        'e' => KeyEvents.Evicted,
        'n' => KeyEvents.New,
        'o' => KeyEvents.Overwritten,
        'c' => KeyEvents.TypeChanged,
        'm' => KeyEvents.Missed,
        _ => KeyEvents.None,
    };
}
