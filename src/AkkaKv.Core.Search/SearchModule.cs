using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Search.Hybrid;
using AkkaKv.Core.Search.Suggestions;
using AkkaKv.Core.Search.VectorSets;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>Search indexes, suggestion dictionaries and vector sets.</summary>
internal sealed class SearchModule : Module
{
    /// <summary>The dialect of a query that names none.</summary>
    public static ClusterSetting DefaultDialect { get; } =
        ClusterSetting.OfModule("search-default-dialect", initial: 1, min: 1, QueryOptions.DialectMax, FeatureLevel.V7);

    public override IEnumerable<ClusterSetting> Settings => [DefaultDialect];

    public override IDerivedDefinitions Definitions { get; } = new IndexDefinitions();

    public override IEnumerable<SystemTable> Tables => [IndexTable.Table, IndexDebt.Table];

    public override DataType[] CreateTypes() => [new VectorSetType(), new SuggestionsType()];

    public override Operation[] CreateOperations() =>
    [
        // Search indexes
        new FtAggregate(), new FtAliasAdd(), new FtAliasDel(), new FtAliasUpdate(), new FtAlter(), new FtCreate(), new FtDropIndex(),
        new FtInfo(), new FtList(), new FtPart(), new FtSearch(), new FtTagVals(), new IndexSettled(), new IndexState(),
        new FtDrop(), new FtExplain(), new FtExplainCli(), new FtHybrid(), new FtProfile(),

        // Vector sets
        new VAdd(), new VCard(), new VDim(), new VEmb(), new VGetAttr(), new VInfo(), new VIsMember(), new VLinks(), new VRandMember(),
        new VRange(), new VRem(), new VSetAttr(), new VSim(),

        // Suggestion dictionaries
        new FtSugAdd(), new FtSugDel(), new FtSugGet(), new FtSugLen(),
    ];

    public override Categories? CategoryOf(string group) => group == SearchCommand.GroupName ? Categories.Search : null;

    public override ConnectionCommand[] CreateConnectionCommands() =>
    [
        ConnectionCommand.NotAllowed(SearchCommand.GroupName, "ft.config", FeatureLevel.V7),
        ConnectionCommand.NotAllowed(SearchCommand.GroupName, "ft.cursor", FeatureLevel.V6),
    ];

    public override DerivedState CreateDerivedState(Databases databases, KeyHash hash) => new IndexMaintainer(databases, hash);
}
