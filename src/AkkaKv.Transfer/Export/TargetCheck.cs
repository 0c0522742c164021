using AkkaKv.Core;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State;
using AkkaKv.RespClient;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Transfer;

/// <summary>Checks by reads alone whether a server can hold a copy of a store. Methods throw <see cref="IOException"/> if not.</summary>
internal sealed class TargetCheck(ServerAddress address, FailoverConnection reads)
{
    private readonly HashSet<int> _databases = [0];

    /// <summary>A server without FUNCTION has none.</summary>
    public bool HasFunctions() => reads.Execute("FUNCTION", "LIST") is { IsError: false, Items.Count: > 0 };

    /// <param name="mayHaveData">True if its data may be replaced.</param>
    public void RequireSettings(ClusterId source, bool mayHaveData)
    {
        var reply = reads.Execute("INFO", "everything");
        var info = reply.IsError ? throw Unfit($"refuses INFO: {reply.Text}") : ReplyExtensions.ParseInfo(reply.Text);
        if (info.GetValueOrDefault("cluster_id") == $"{source}")
            throw Unfit("is a server of the store that is being exported.");
        if (info.GetValueOrDefault("cluster_enabled") == "1")
            throw Unfit("is in cluster mode, which --follow does not support.");
        var policy = info.GetValueOrDefault("maxmemory_policy", "noeviction");
        if (policy != "noeviction" && info.GetValueOrDefault("maxmemory", "0") != "0")
            throw Unfit($"evicts keys ({policy}). Set its maxmemory-policy to noeviction until the export has ended.");
        var hasKeys = info.Values.Any(static value => value.StartsWith("keys=", StringComparison.Ordinal));
        if (!mayHaveData && (hasKeys || HasFunctions()))
            throw Unfit($"has {(hasKeys ? "keys" : "functions")}. Pass --force to replace all its data.");
    }

    /// <summary>Checks the databases that have keys, and the commands that the definitions and one key of each kind need.</summary>
    public void RequireCommands(KeyValueState state)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var samples = new CommandWriter(commands => ExportTarget.Parse(commands, command => names.Add(Arg.Upper(command[0]))));
        var exporter = new ItemExporter(samples);
        foreach (var table in Mirror.Definitions)
            exporter.WriteDefinitions(table.Name, old: default, Mirror.DefinitionsIn(state, table));
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            var keys = state.TableOf(database) is { } table ? OfflineValues.ListStored(table) : [];
            foreach (var key in keys.Where(key => !key.IsExpired(state.ExpiryTime))
                .DistinctBy(static key => (key.Type, HasFieldExpiries: key.DueAt < key.ExpireAt)))
            {
                RequireDatabase(database);
                exporter.Write(database, key is ColdItem cold ? cold.Read(ItemAccess.Copy) : key.Pin(), state.ExpiryTime);
            }
        }

        samples.Flush();
        names.Remove("SELECT");

        // Some services do not offer COMMAND.
        if (names.Count > 0 && reads.Execute(["COMMAND", "INFO", .. names]) is { IsError: false } known
            && names.Zip(known.Items).Where(static pair => pair.Second.IsNull).Select(static pair => pair.First).ToList() is [_, ..] lacked)
        {
            throw Unfit($"lacks {string.Join(", ", lacked)}, which the store's data needs.");
        }
    }

    /// <summary>If SELECT fails in a transaction, Redis executes the commands after it in the wrong database.</summary>
    public void RequireDatabase(int database)
    {
        if (_databases.Add(database) && reads.ExecuteAll([Arg.Command("SELECT", database)]) is [{ IsError: true } refusal])
            throw Unfit($"lacks database {database}, which the store uses: {refusal.Text}.");
    }

    private IOException Unfit(string problem) => new($"The target {address} {problem}");
}
