using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.State;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>The context of the commands that a script calls, copied from the <see cref="Execution"/> of the script's own command.</summary>
internal sealed class ScriptContext
{
    private static readonly string AcquisitionId = ScriptId.Of(Encoding.ASCII.GetBytes(LockScripts.Acquire)).ToString();

    private ReadEnvironment _inputs;
    private KeyValueState? _liveState;
    private bool _countsAsAccess;

    /// <summary>The context of a script in the log; null outside it.</summary>
    public ApplyContext? Apply { get; private set; }

    /// <summary>The context of a script outside the log.</summary>
    public ReadContext Read => new(in _inputs, _liveState) { CountsAsAccess = _countsAsAccess };

    public long Now { get; private set; }

    /// <summary>The script's TIME in Unix microseconds, which stands still while it runs; null until it has been read.</summary>
    public long? Time { get; set; }

    /// <summary>True if the script acquires a lock while its TIME differs from that of other scripts.</summary>
    public bool IsAcquisition { get; private set; }

    /// <summary>The features of the cluster's level, which limit a script also outside the log.</summary>
    public Features ClusterFeatures { get; private set; } = Features.Current;

    /// <inheritdoc cref="Execution.Features"/>
    public Features Features => Apply?.Features ?? Features.Current;

    /// <summary>Each command draws its seed from this generator.</summary>
    public DeterministicRandom Random;

    /// <summary>The database that the script has selected.</summary>
    public int Database { get; set; }

    public LoggedValueLimit ValueLimit { get; private set; }

    /// <summary>The size to which a call may grow a value. During a shortage, the log does not have the origin's setting.</summary>
    public int ValueBytesMax => ValueLimit.Bytes ?? (Features.KeepsScriptsWhole ? Features.ValueBytesMax : ValueLimit.Encoded);

    /// <summary>See <see cref="Execution.MayWriteAnyKey"/>.</summary>
    public bool MayWriteAnyKey { get; private set; }

    /// <summary>See <see cref="Execution.Caller"/>.</summary>
    public User? Caller { get; private set; }

    /// <summary>The subscriber counts that were logged with the script; null if there are none.</summary>
    public SubscriberCounts? Subscribers { get; set; }

    /// <summary>Is notified of the keys that the script reads; may be null.</summary>
    public IReadObserver? Observer { get; private set; }

    /// <summary>The keys that the script declares.</summary>
    public List<LuaString> Keys { get; } = [];

    /// <summary>See <see cref="CommandBudget.WorkLeft"/>.</summary>
    public long WorkLeft { get; set; }

    /// <summary>The memory that the script's own command and the arguments of the current call hold.</summary>
    public long HeldBytes { get; set; }

    /// <summary>Prepares the context for the script of a command.</summary>
    public void Begin(in Execution x)
    {
        Apply = x.IsInLog ? x.Log : null;
        BeginRead(x.Read);
        (Now, Time) = (x.Now, null);
        IsAcquisition = Apply?.Parts.ScriptClock.IsSetBack == true
            && (Ascii.Equals(x[1], LockScripts.Acquire) || Ascii.EqualsIgnoreCase(x[1], AcquisitionId));
        ClusterFeatures = x.State!.Features;
        Random = new DeterministicRandom(x.RandomSeed);
        Database = x.Database;
        ValueLimit = new LoggedValueLimit(x.ValueBytesMax);
        MayWriteAnyKey = x.MayWriteAnyKey;
        Caller = x.Caller;
        Observer = x.Observer;
    }

    /// <summary>Lets go of the cold values of a read, which an idle engine would keep alive.</summary>
    public void End() => _inputs = default;

    /// <summary>The calls of a read-only script get no limits of their own, because the script's budget covers them.</summary>
    private void BeginRead(in ReadContext read)
    {
        ref readonly var outer = ref read.Inputs;
        _inputs = new ReadEnvironment(int.MaxValue, outer.Now, outer.RandomSeed, outer.UsageClock)
        {
            Reads = outer.Reads,
            Cache = outer.Cache,
            Values = outer.Values,
        };
        _liveState = read.State;
        _countsAsAccess = read.CountsAsAccess;
    }
}
