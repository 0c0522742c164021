using Akka.Actor.Setup;

namespace AkkaKv.Persistence;

/// <summary>Carries the options past the configuration, which may be logged and must not contain a password.</summary>
internal sealed class PersistenceSetup : Setup
{
    /// <summary>The setting of a plugin that holds the identifier of its options.</summary>
    public const string Key = "hosting-options";

    /// <summary>The options of each journal, by identifier.</summary>
    public Dictionary<string, AkkaKvPersistenceOptions> Options { get; } = [];
}
