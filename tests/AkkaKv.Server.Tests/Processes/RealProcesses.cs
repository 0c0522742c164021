namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests that start server processes run one at a time, because each of them can saturate two cores.</summary>
[CollectionDefinition(nameof(RealProcesses), DisableParallelization = true)]
public sealed class RealProcesses;
