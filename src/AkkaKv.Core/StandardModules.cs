using System.Collections.Immutable;
using AkkaKv.Core.Json;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Probabilistic;
using AkkaKv.Core.RedisTypes;
using AkkaKv.Core.Search;

namespace AkkaKv.Core;

/// <summary>The modules that every server has.</summary>
internal static class StandardModules
{
    public static ImmutableArray<Module> All { get; } =
        [new BaseModule(), new RedisTypesModule(), new JsonModule(), new ProbabilisticModule(), new SearchModule()];
}
