namespace AkkaKv.Server.Tests.Processes;

/// <summary>
/// The tests that no other of this project runs beside: they count what a server uses, fill the memory, or set environment variables.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
