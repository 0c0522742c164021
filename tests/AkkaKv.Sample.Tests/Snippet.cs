using System.Reflection;
using System.Runtime.Loader;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace AkkaKv.Sample.Tests;

/// <summary>
/// A C# block of a Markdown file, compiled as a program. A block that begins with using directives is complete. Any other block may use
/// the namespaces and variables of <see cref="FragmentContext"/>. The comment after a Console.WriteLine is its expected output.
/// </summary>
internal sealed partial record Snippet(string Code)
{
    /// <summary>The implicit usings of a web project, and a console that records the output.</summary>
    private const string ProgramContext = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Threading; global using System.Threading.Tasks;
        global using Microsoft.Extensions.DependencyInjection; global using Microsoft.Extensions.Hosting;
        static class Console { public static Action<object?> WriteLine = null!; }
        """;

    private const string FragmentContext = """
        global using Akka.Actor; global using Akka.Cluster.Hosting; global using Akka.Cluster.Hosting.SBR; global using Akka.Hosting;
        global using Akka.Remote.Hosting; global using AkkaKv.Coordination; global using AkkaKv.Hosting; global using AkkaKv.Lua;
        global using AkkaKv.Persistence;
        global using AkkaKv.Client; global using Microsoft.Extensions.Diagnostics.HealthChecks; global using StackExchange.Redis;
        global using LuaScript = AkkaKv.Lua.LuaScript; global using static Variables;
        static class Variables
        {
            public static IKeyValueStore store = null!;
            public static KeyValueStoreOptions options = null!;
            public static HostApplicationBuilder builder = null!;
        }
        """;

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => !Path.GetFileName(path).StartsWith("AkkaKv.Sample", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    /// <summary>The patterns of the expected lines. In a comment, three dots stand for any text.</summary>
    public IReadOnlyList<string> ExpectedOutput =>
        [.. OutputComment().Matches(Code).Select(line => $"^{string.Join(".*", line.Groups[1].Value.Split("...").Select(Regex.Escape))}$")];

    public static Snippet[] In(string markdownFile) =>
        [.. CodeBlock().Matches(File.ReadAllText(markdownFile)).Select(match => new Snippet(match.Groups[1].Value))];

    /// <summary>Compiles the snippet and runs it to its end.</summary>
    /// <param name="fields">The values of the context's fields, by name.</param>
    public Task RunAsync(Dictionary<string, object> fields)
    {
        string[] sources = [Code, ProgramContext, Code.StartsWith("using ", StringComparison.Ordinal) ? "" : FragmentContext];
        var compilation = CSharpCompilation.Create(
            $"Snippet{Guid.NewGuid():N}", sources.Select(source => CSharpSyntaxTree.ParseText(source, new(LanguageVersion.Preview))),
            References, new(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable));
        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error)));

        // In the default context, Akka.NET can find the types of events and adapters by their names.
        image.Position = 0;
        var program = AssemblyLoadContext.Default.LoadFromStream(image);
        foreach (var field in program.GetTypes().Where(type => type.Name is "Console" or "Variables").SelectMany(type => type.GetFields()))
            field.SetValue(null, fields[field.Name]);
        return Task.Factory.StartNew(
            () => program.EntryPoint!.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [Array.Empty<string>()], null),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    [GeneratedRegex("^```(?:csharp|cs|c#)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"Console\.WriteLine.*; +// (.*)")]
    private static partial Regex OutputComment();
}
