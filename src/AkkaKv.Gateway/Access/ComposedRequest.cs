using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Access;

/// <summary>What goes to the log in the place of what a client said: no password is in it.</summary>
internal sealed class ComposedRequest
{
    private readonly OwnedArguments _arguments = new();

    /// <param name="name">Of the operation, which is a subcommand.</param>
    /// <param name="arguments">As Latin-1.</param>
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
