using Xunit.Abstractions;

[assembly: TestCollectionOrderer("AkkaKv.Faults.Tests.Scenarios.SharedClusterFirst", "AkkaKv.Faults.Tests")]

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>The scenarios of the shared cluster take as long as all other tests together, so those should run beside them.</summary>
public sealed class SharedClusterFirst : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(static collection => collection.DisplayName != ClusterGroup.Name);
}
