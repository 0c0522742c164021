namespace AkkaKv.Hosting.Tests.Api;

/// <summary>These tests run one at a time against one embedded server, so they may flush it or change its settings.</summary>
[CollectionDefinition(nameof(SharedApplication))]
public sealed class SharedApplication : ICollectionFixture<ApplicationFixture>;
