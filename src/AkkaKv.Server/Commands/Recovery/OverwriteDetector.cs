using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Storage.Salvage;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>Sets <see cref="LostKey.IsOverwritten"/> while a log is replayed without the lost keys.</summary>
internal sealed class OverwriteDetector(List<LostKey> lost)
{
    public void OnCommand(Operation operation, RequestArguments arguments, KeyTable table)
    {
        var deletes = operation.Name.ToUpperInvariant() is "DEL" or "UNLINK" or "GETDEL";
        if (!deletes && !Overwrites(operation, arguments)) return;
        foreach (var key in operation.Keys.In(arguments))
        {
            // With XX, a dropped key is not set.
            if (!deletes && table.FindStored(key, table.Hash(key)) is null) continue;
            foreach (var one in lost) one.IsOverwritten |= one.Table == table && key.SequenceEqual(one.Key);
        }
    }

    /// <summary>A command with NX succeeds only because the key has been dropped.</summary>
    private static bool Overwrites(Operation operation, RequestArguments arguments) => operation.Name.ToUpperInvariant() switch
    {
        "SETEX" or "PSETEX" or "MSET" or "GETSET" => true,
        "SET" or "PUT" => !HasCondition(arguments),
        "JSON.SET" => arguments.Count == 4 && (arguments.Is(2, "$"u8) || arguments.Is(2, "."u8)),
        _ => false,
    };

    private static bool HasCondition(RequestArguments arguments)
    {
        for (var i = 3; i < arguments.Count; i++)
            if (arguments.Is(i, "NX"u8) || arguments[i] is [(byte)'I' or (byte)'i', ..]) return true; // IFEQ and its relatives.
        return false;
    }
}
