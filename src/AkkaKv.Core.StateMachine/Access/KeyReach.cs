namespace AkkaKv.Core.Access;

/// <summary>
/// The keys that a request reaches without naming them: all that begin with one of some prefixes. One selector must allow both the request
/// and all of those keys (rule R39).
/// </summary>
/// <param name="Prefixes">The empty prefix stands for all keys.</param>
/// <param name="Rights">The access that the request needs to them.</param>
internal sealed record KeyReach(IReadOnlyList<byte[]> Prefixes, KeyRights Rights = KeyRights.Read)
{
    /// <summary>The change stream shows all keys. A pattern that names it without wildcards is a deliberate grant of that.</summary>
    public static KeyReach ChangeLog { get; } = new([[]]) { GrantedBy = Operations.ChangeLogKey.Name.ToArray() };

    /// <summary>A key pattern that allows the reach although it does not cover the prefixes; null if there is none.</summary>
    public byte[]? GrantedBy { get; private init; }
}
