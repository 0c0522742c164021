using AkkaKv.Core.Access;
using AkkaKv.Core.State;
using AkkaKv.Lua;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>What a script's commands have to work with while it runs: that of the command which runs the script.</summary>
internal sealed class ScriptLoan
{
    public Databases? Databases { get; set; }

    /// <summary>What is read where there are no <see cref="Databases"/>: outside the log.</summary>
    public KeyValueState? State { get; set; }

    public ChangeNotes? Notes { get; set; }

    public LogIndex Index { get; set; }

    public long Now { get; set; }

    /// <summary>See <see cref="Execution.Level"/>.</summary>
    public int Level { get; set; }

    /// <summary>See <see cref="Execution.RulesLevel"/>.</summary>
    public int RulesLevel => Databases is null ? FeatureLevel.Current : Level;

    /// <summary>Each command draws one.</summary>
    public Chances Chances;

    /// <summary>The one that the script has chosen.</summary>
    public int Database { get; set; }

    /// <summary>The longest value that the origin allows; 0 when it has no room for more data.</summary>
    public int ValueBytesMax { get; set; }

    /// <summary>See <see cref="Execution.MayWriteAnyKey"/>.</summary>
    public bool MayWriteAnyKey { get; set; }

    /// <summary>See <see cref="Execution.Caller"/>.</summary>
    public User? Caller { get; set; }

    /// <summary>The subscriber counts that were logged with the script; null if there are none.</summary>
    public SubscriberCounts? Subscribers { get; set; }

    /// <summary>Learns what the script reads; null for nobody.</summary>
    public IReadObserver? Observer { get; set; }

    /// <summary>The keys that the script names.</summary>
    public List<LuaString> Keys { get; } = [];

    /// <summary>See <see cref="Execution.WorkLeft"/>.</summary>
    public long WorkLeft { get; set; }
}
