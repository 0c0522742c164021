using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Access;

/// <summary>The command that enters the log in place of a client's request. It contains no plaintext password.</summary>
/// <param name="name">The full name of the subcommand, such as <c>acl|setuser</c>.</param>
/// <param name="arguments">The arguments, as Latin-1 text.</param>
internal sealed class ComposedRequest(string name, params IEnumerable<string> arguments)
{
    private readonly OwnedRequest _request = Encode(name.Split('|'), arguments);

    public Operation Operation { get; } = OperationTable.Named(name);

    public RequestArguments Arguments => _request.Arguments;

    private static OwnedRequest Encode(string[] names, IEnumerable<string> arguments) =>
        new(names[0], [.. arguments.Prepend(names[1]).Select(Encoding.Latin1.GetBytes)]);
}
