namespace AkkaKv.Core.Operations;

/// <summary>
/// Which values of its keys a command has in memory at once (rule R38). Charges in the log depend on it, so a change needs a feature level.
/// </summary>
internal enum ValueUse : byte
{
    All,

    /// <summary>The command only reads, and keeps nothing of a value when it looks the next key up.</summary>
    InTurn,

    /// <summary>The command ends at the first key that exists.</summary>
    First,
}
