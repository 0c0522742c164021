using Akka.Persistence.Journal;

namespace AkkaKv.Persistence.Tests;

/// <summary>Tags <c>x#red#blue</c> and stores x, reads <c>x+y</c> as two events, and fails for <c>bug</c> and <c>null</c>.</summary>
internal sealed class TestAdapter : IEventAdapter
{
    public string Manifest(object evt) => evt is string text && text.Contains('+', StringComparison.Ordinal) ? "sum" : "";

    public object ToJournal(object evt) => ((string)evt).Split('#') switch
    {
        ["bug"] => throw new InvalidOperationException("The adapter has a bug."),
        ["null"] => null!,
        [var text, _, ..] and var parts => new Tagged(text, parts[1..]),
        _ => evt,
    };

    public IEventSequence FromJournal(object evt, string manifest) =>
        manifest == "sum" ? EventSequence.Create(((string)evt).Split('+').Cast<object>()) : EventSequence.Single(evt);
}

/// <summary>An event for which the default serializer throws.</summary>
internal sealed class Unserializable
{
    public int Value => throw new NotSupportedException("The value is secret.");
}
