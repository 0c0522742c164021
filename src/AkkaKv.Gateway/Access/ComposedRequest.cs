using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Access;

/// <summary>The command that enters the log in place of a client's request. It contains no plaintext password.</summary>
internal sealed class ComposedRequest
{
    private readonly OwnedArguments _arguments = new();

    /// <summary>Builds a request.</summary>
    /// <param name="name">The full name of the subcommand, such as <c>acl|setuser</c>.</param>
    /// <param name="arguments">The arguments, as Latin-1 text.</param>
    public ComposedRequest(string name, params IEnumerable<string> arguments)
    {
        Operation = OperationTable.Named(name);
        _arguments.Add(default);
        foreach (var argument in arguments.Prepend(name[(name.IndexOf('|', StringComparison.Ordinal) + 1)..]))
            _arguments.Add(Encoding.Latin1.GetBytes(argument));
    }

    public Operation Operation { get; }

    public RequestArguments Arguments => _arguments.Arguments;
}
