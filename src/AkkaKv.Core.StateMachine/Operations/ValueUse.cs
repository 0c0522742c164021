namespace AkkaKv.Core.Operations;

/// <summary>Which of the values that it names a command has in memory at once. Cold ones count against its limits (rule R38).</summary>
internal enum ValueUse : byte
{
    All,

    /// <summary>The command only reads, and keeps nothing of a value when it looks the next key up.</summary>
    InTurn,

    /// <summary>The command ends at the first key that exists.</summary>
    First,
}
