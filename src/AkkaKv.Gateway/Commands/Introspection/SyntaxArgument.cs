using System.Collections.Immutable;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>One node of a command's syntax, in the form in which COMMAND DOCS reports it.</summary>
/// <param name="Name">The placeholder of a value, or a name derived from the keyword or the children.</param>
/// <param name="Type">Redis's name for the kind of argument, such as <c>key</c>, <c>pure-token</c>, <c>oneof</c> or <c>block</c>.</param>
internal sealed record SyntaxArgument(string Name, string Type)
{
    public const string PureToken = "pure-token";
    public const string OneOf = "oneof";
    public const string Block = "block";

    /// <summary>The keyword that precedes the argument, or that is the whole argument; null if there is none.</summary>
    public string? Token { get; init; }

    public bool IsOptional { get; init; }

    public bool IsMultiple { get; init; }

    /// <summary>True if the keyword is repeated with each occurrence of the argument.</summary>
    public bool RepeatsToken { get; init; }

    /// <summary>The alternatives of a <c>oneof</c> or the parts of a <c>block</c>.</summary>
    public ImmutableArray<SyntaxArgument> Children { get; init; } = [];
}
