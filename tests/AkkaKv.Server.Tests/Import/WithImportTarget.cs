namespace AkkaKv.Server.Tests.Import;

/// <summary>The tests that share one <see cref="ImportTarget"/>. They run one at a time.</summary>
[CollectionDefinition(nameof(WithImportTarget))]
public sealed class WithImportTarget : ICollectionFixture<ImportTarget>;
