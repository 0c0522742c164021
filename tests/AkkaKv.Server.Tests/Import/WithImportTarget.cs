namespace AkkaKv.Server.Tests.Import;

/// <summary>The tests that share one <see cref="ImportTarget"/>. Like all tests with server processes, they run one at a time.</summary>
[CollectionDefinition(nameof(WithImportTarget), DisableParallelization = true)]
public sealed class WithImportTarget : ICollectionFixture<ImportTarget>;
