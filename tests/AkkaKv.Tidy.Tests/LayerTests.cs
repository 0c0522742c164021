using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaKv.Tidy.Tests;

/// <summary>Checks the layers inside the core, which is one project so that its types can stay internal.</summary>
public sealed class LayerTests
{
    private const string Core = "src/AkkaKv.Core";

    /// <summary>The folders of each layer, from the lowest. A file belongs to the longest folder that contains it.</summary>
    private static readonly (string Name, string[] Folders)[] Layers =
    [
        ("foundation", ["", "Checksums/", "Cluster/", "Log/", "Memory/", "Time/"]),
        ("state machine",
            ["Access/", "Clients/", "DataTypes/", "Notifications/", "Operations/", "Search/", "Sharding/", "Staging/", "State/"]),
        ("protocol", ["Replication/"]),
        ("shard coordination", ["Sharding/Agent/"]),
    ];

    [Fact]
    public void No_type_of_the_core_names_one_of_a_higher_layer()
    {
        var trees = Repository.CSharp(Core).Select(static file => CSharpSyntaxTree.ParseText(file.Text, path: file.Path)).ToList();
        var compilation = CSharpCompilation.Create(nameof(Core), trees);
        var layers = trees
            .SelectMany(static tree => tree.GetRoot().DescendantNodes().OfType<BaseTypeDeclarationSyntax>())
            .ToLookup(static type => type.Identifier.Text, static type => LayerOf(type.SyntaxTree));
        Assert.Equal(Layers.Length, layers.SelectMany(static group => group).Distinct().Count());

        // Binding a name is slow, so only those of higher types are bound. Some of them turn out to be members.
        RuleAssert.NoViolations(
            "A layer of the core uses only itself and the layers below it.",
            from tree in trees
            let own = LayerOf(tree)
            let model = compilation.GetSemanticModel(tree)
            from name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            where layers[name.Identifier.Text].Any(layer => layer > own)
            let type = model.GetSymbolInfo(name).Symbol as INamedTypeSymbol
            where type?.Locations is [{ SourceTree: { } source }, ..] && LayerOf(source) > own
            select $"{tree.FilePath}: {name} is not for the {Layers[own].Name}");
    }

    private static int LayerOf(SyntaxTree tree) => Layers
        .SelectMany(static (layer, number) => layer.Folders.Select(folder => (Prefix: $"{Core}/{folder}", Number: number)))
        .Where(folder => tree.FilePath.StartsWith(folder.Prefix, StringComparison.Ordinal))
        .MaxBy(static folder => folder.Prefix.Length).Number;
}
