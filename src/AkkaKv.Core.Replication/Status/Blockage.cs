namespace AkkaKv.Core;

/// <summary>A command or an index that has kept a server from applying entries for far longer than any may take.</summary>
/// <param name="Cause">What the server is doing, as a clause that follows its name.</param>
/// <param name="Advice">What the operator can do, in full sentences.</param>
internal sealed record Blockage(string Cause, string Advice);
