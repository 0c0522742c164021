using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace AkkaKv.Tidy.Tests;

/// <summary>Checks project references. Dependencies point inward, from the I/O shell to the pure core.</summary>
public sealed partial class ProjectTests
{
    private const string Akka = "Akka";

    private static readonly string[] StateMachine = ["AkkaKv.Core.Primitives", "AkkaKv.Core.StateMachine", "AkkaKv.Resp"];

    private static readonly string[] Core =
    [
        .. StateMachine, "AkkaKv.Core", "AkkaKv.Core.Json", "AkkaKv.Core.Probabilistic", "AkkaKv.Core.RedisTypes",
        "AkkaKv.Core.Consensus", "AkkaKv.Core.Replication", "AkkaKv.Core.Search",
    ];

    /// <summary>The assemblies that each project may reference besides the base class library.</summary>
    private static readonly Dictionary<string, string[]> AllowedReferences = new()
    {
        ["AkkaKv.Core.Primitives"] = ["AkkaKv.Resp"],
        ["AkkaKv.Core.StateMachine"] = ["AkkaKv.Core.Primitives", "AkkaKv.Lua", "AkkaKv.Resp"],
        ["AkkaKv.Core.Consensus"] = ["AkkaKv.Core.Primitives"],
        ["AkkaKv.Core.Replication"] = [.. StateMachine, "AkkaKv.Core.Consensus"],
        ["AkkaKv.Core.RedisTypes"] = StateMachine,
        ["AkkaKv.Core.Json"] = StateMachine,
        ["AkkaKv.Core.Probabilistic"] = StateMachine,
        ["AkkaKv.Core.Search"] = [.. StateMachine, "AkkaKv.Core.Json", "AkkaKv.Core.RedisTypes", "Lucene.Net.Analysis.Common"],
        ["AkkaKv.Core"] = [.. Core, "AkkaKv.Lua"],
        ["AkkaKv.Lua"] = [],
        ["AkkaKv.Resp"] = [],
        ["AkkaKv.Abstractions"] = ["AkkaKv.Resp"],
        ["AkkaKv.Polling"] = [],
        ["AkkaKv.Storage"] = [.. StateMachine, "AkkaKv.Core.Consensus", "AkkaKv.Core.Replication"],
        ["AkkaKv.Actors"] = [.. Core, "AkkaKv.Polling", "AkkaKv.Resp", "AkkaKv.Storage", Akka, "Google.Protobuf"],
        ["AkkaKv.Gateway"] = [.. Core, "AkkaKv.Polling", "AkkaKv.Resp", Akka],
        ["AkkaKv.RespClient"] = ["AkkaKv.Resp"],
        ["AkkaKv.Cli"] = ["AkkaKv.Resp", "AkkaKv.RespClient"],
        ["AkkaKv.Verification"] = ["AkkaKv.Resp", "AkkaKv.RespClient", "HdrHistogram"],
        ["AkkaKv.Transfer"] = [.. Core, "AkkaKv.Gateway", "AkkaKv.Resp", "AkkaKv.RespClient", "AkkaKv.Storage"],
        ["AkkaKv.Hosting"] =
        [
            .. Core, "AkkaKv.Polling", "AkkaKv.Resp", "AkkaKv.Storage", "AkkaKv.Actors", "AkkaKv.Gateway", Akka,
            "AkkaKv.Abstractions", "AkkaKv.RespClient", "Microsoft.Extensions",
        ],
        ["AkkaKv.Server"] =
        [
            "AkkaKv.Cli", "AkkaKv.Verification", "AkkaKv.Resp", .. Core, "AkkaKv.Storage", "AkkaKv.Actors", "AkkaKv.Gateway",
            "AkkaKv.Polling", "AkkaKv.Hosting", "AkkaKv.RespClient", "AkkaKv.Transfer", Akka, "Microsoft.AspNetCore",
            "AkkaKv.Abstractions", "Microsoft.Extensions", "OpenTelemetry", "AWSSDK",
        ],
        ["AkkaKv.Client"] = ["AkkaKv.Abstractions", "AkkaKv.Resp", Akka, "Microsoft.Extensions", "StackExchange.Redis"],
        ["AkkaKv.Coordination"] = ["AkkaKv.Client", "AkkaKv.Hosting"],
        ["AkkaKv.Persistence"] = ["AkkaKv.Abstractions", "AkkaKv.Client", Akka, "StackExchange.Redis"],
        ["AkkaKv.Sample"] =
        [
            "AkkaKv.Abstractions", "AkkaKv.Client", "AkkaKv.Hosting", "AkkaKv.Persistence", Akka, "Microsoft.AspNetCore",
            "Microsoft.Extensions",
            "AkkaKv.Core.Consensus", // The public types in the list of members. The sample is no friend of any project.
        ],
    };

    public static TheoryData<string> Projects => [.. AllowedReferences.Keys];

    private static IEnumerable<SourceFile> ProjectFiles => Repository.WithExtension(".csproj");

    private static SourceFile LibraryNuspec => Repository.WithExtension(".nuspec").Single(file => NameOf(file) == "AkkaKv.Hosting");

    [Theory]
    [MemberData(nameof(Projects))]
    public void Dependencies_point_inward(string project) => RuleAssert.NoViolations(
        $"{project} may reference: {string.Join(", ", AllowedReferences[project])}",
        from reference in Assembly.Load(project).GetReferencedAssemblies()
        let name = reference.Name!
        where !IsBaseLibrary(name) && !AllowedReferences[project].Any(allowed => IsPartOf(name, allowed))
        select name);

    [Fact]
    public void Every_product_project_is_in_the_reference_table() =>
        Assert.Equal(
            ProjectFiles.Select(NameOf).Where(name => name.StartsWith("AkkaKv.", StringComparison.Ordinal) && IsProduct(name)).Order(),
            AllowedReferences.Keys.Order());

    [Fact]
    public void Project_references_are_allowed_by_the_table() => RuleAssert.NoViolations(
        "These references are not in the table:",
        from file in ProjectFiles
        where AllowedReferences.ContainsKey(NameOf(file))
        from reference in Xml(file).Descendants("ProjectReference")
        let name = Path.GetFileNameWithoutExtension((string)reference.Attribute("Include")!)
        where !AllowedReferences[NameOf(file)].Contains(name)
        select $"{file.Path}: {name}");

    /// <summary>The abstractions need a store, and AkkaKv.Coordination only forwards types. AkkaKv.Client.Tests covers both.</summary>
    [Fact]
    public void Every_project_has_a_test_project()
    {
        var names = ProjectFiles.Select(NameOf).ToHashSet();

        RuleAssert.NoViolations(
            "These have no tests:",
            AllowedReferences.Keys.Except(["AkkaKv.Abstractions", "AkkaKv.Coordination"])
                .Where(name => !names.Contains($"AkkaKv.{name.Split('.')[1]}.Tests")));
    }

    [Fact]
    public void Every_project_is_part_of_the_solution()
    {
        var solution = File.ReadAllText(Path.Combine(Repository.Root, "AkkaKv.sln")).Replace('\\', '/');

        RuleAssert.NoViolations(
            "`dotnet test` skips these projects:",
            ProjectFiles.Select(file => file.Path).Where(path => !solution.Contains(path, StringComparison.Ordinal)));
    }

    [Fact]
    public void Package_versions_are_managed_centrally() => RuleAssert.NoViolations(
        "Package versions belong in Directory.Packages.props:",
        from file in ProjectFiles
        from reference in Xml(file).Descendants("PackageReference")
        where reference.Attribute("Version") is not null || reference.Attribute("VersionOverride") is not null
        select $"{file.Path}: {reference.Attribute("Include")?.Value}");

    [Fact]
    public void Library_package_depends_on_every_package_that_its_projects_reference() => RuleAssert.NoViolations(
        "Add these to the dependencies in AkkaKv.Hosting.nuspec:",
        from file in ProjectFiles
        where NameOf(file) == "AkkaKv.Hosting" || AllowedReferences["AkkaKv.Hosting"].Contains(NameOf(file))
        from reference in Xml(file).Descendants("PackageReference")
        let name = (string)reference.Attribute("Include")!
        where name != Akka && !LibraryNuspec.Text.Contains($"id=\"{name}\"", StringComparison.Ordinal)
        select $"{file.Path}: {name}");

    [Theory]
    [MemberData(nameof(Projects))]
    public void Internals_are_visible_only_within_the_repository_and_never_to_the_sample(string project) => RuleAssert.NoViolations(
        $"These must not see the internals of {project}:",
        FriendsOf(project).Except(ProjectFiles.Select(NameOf).Where(name => name != "AkkaKv.Sample")));

    /// <summary>The server program tunes its process and runs two actor systems, which the library offers to no application.</summary>
    [Theory]
    [InlineData("AkkaKv.Lua", "AkkaKv.Lua.Tests")]
    [InlineData("AkkaKv.Hosting", "AkkaKv.Compatibility.Tests", "AkkaKv.Hosting.Tests", "AkkaKv.Server")]
    public void Internals_of_a_library_are_visible_only_to_its_tests_and_the_server(string project, params string[] friends) =>
        Assert.Equal(friends, FriendsOf(project).Order());

    [Fact]
    public void Public_types_are_listed_in_a_public_API_file() => RuleAssert.NoViolations(
        "Make these internal, or add PublicAPI files to their project:",
        from project in AllowedReferences.Keys
        where project != "AkkaKv.Sample" && !File.Exists(Path.Combine(Repository.Root, "src", project, "PublicAPI.Shipped.txt"))
        from type in Assembly.Load(project).GetExportedTypes()
        where type != type.Assembly.EntryPoint?.DeclaringType // ASP.NET Core's source generator makes Program public.
        select type.FullName);

    [Fact]
    public void Only_the_public_API_of_Akka_is_used() => RuleAssert.NoLineMatches(
        "These names are internal to Akka.NET, and may change between its releases:",
        Repository.WithExtension(".cs").Where(file => file.Path.Contains("/AkkaKv.", StringComparison.Ordinal)
            && !file.Path.Contains("Tidy", StringComparison.Ordinal)),
        static line => AkkaInternals().IsMatch(line));

    [Fact]
    public void Namespaces_do_not_hide_framework_types() => RuleAssert.NoLineMatches(
        "A namespace AkkaKv.Console hides System.Console, and AkkaKv.Cluster hides Akka's Cluster:",
        Repository.WithExtension(".cs").Where(file => !file.Path.Contains("Tidy", StringComparison.Ordinal)),
        static line => HidingNamespace().IsMatch(line));

    private static IEnumerable<string> FriendsOf(string project) =>
        Assembly.Load(project).GetCustomAttributes<InternalsVisibleToAttribute>().Select(friend => friend.AssemblyName);

    private static bool IsProduct(string name) => File.Exists(Path.Combine(Repository.Root, "src", name, $"{name}.csproj"));

    private static bool IsBaseLibrary(string name) =>
        name.StartsWith("System.", StringComparison.Ordinal) || name is "System" or "netstandard" or "Microsoft.Win32.Primitives";

    private static bool IsPartOf(string name, string allowed) =>
        name == allowed || (IsFamily(allowed) && name.StartsWith($"{allowed}.", StringComparison.Ordinal));

    /// <summary>Returns whether the name also allows assemblies with that prefix, as for Akka.NET and the Microsoft frameworks.</summary>
    private static bool IsFamily(string allowed) => !allowed.StartsWith("AkkaKv", StringComparison.Ordinal);

    private static string NameOf(SourceFile project) => Path.GetFileNameWithoutExtension(project.Path);

    private static XDocument Xml(SourceFile file) => XDocument.Parse(file.Text);

    [GeneratedRegex(@"\bAkka\.[\w.]*Internals?\b|\b(ActorCell|LocalActorRef|RemoteActorRef|InternalActorRefBase|ActorSystemImpl)\b")]
    private static partial Regex AkkaInternals();

    [GeneratedRegex(@"^\s*namespace\s+AkkaKv\.(Console|Cluster)\b")]
    private static partial Regex HidingNamespace();
}
