namespace AkkaKv.Faults.Tests;

/// <summary>The heavy tests, which no other of this project runs beside: they have many servers, with the default timeouts.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
