using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;

namespace AkkaKv.Core.State;

/// <summary>What a command may write besides the keys that it names. The numbers are stored in logs.</summary>
[Flags]
internal enum WriteScope
{
    None = 0,
    AllKeys = 1,
    Users = 2,
}

/// <summary>Receives keys from <see cref="WrittenKeys"/>.</summary>
internal interface IKeySink
{
    void Add(ReadOnlySpan<byte> key);
}

/// <summary>Finds what a command may write, which is what must be marked while it is pending (rule R7).</summary>
internal static class WrittenKeys
{
    /// <summary>
    /// Passes the keys to a sink. A read-only command has none: it can only remove keys that readers already treat as expired.
    /// </summary>
    /// <param name="innerReader">Reads the commands of a transaction.</param>
    public static WriteScope Collect<T>(in OperationFrame command, OperationReader innerReader, T sink)
        where T : IKeySink
    {
        var operation = command.Operation;
        if (operation.Is(CommandFlags.ReadOnly)) return WriteScope.None;
        var scope = operation.Is(CommandFlags.ChangesUsers) ? WriteScope.Users : WriteScope.None;
        var keys = operation.Keys;
        if (keys.IsWholeStore) return scope | WriteScope.AllKeys;
        foreach (var inner in operation.InnerCommandsOf(command.Arguments, innerReader))
        {
            if (inner.Operation.Keys.IsIncomplete) scope |= WriteScope.AllKeys; // A script inside a transaction may write any key.
            scope |= Collect(inner, innerReader, sink);
        }

        if (operation is Transaction) return scope; // Its own keys are only watched.
        if (operation is UploadCommit) scope |= UploadCommit.ManifestOf(command.Arguments).Scope;
        foreach (var key in keys.In(command.Arguments)) sink.Add(key);
        return scope;
    }
}
