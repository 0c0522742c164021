using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// Replies with the recorded time. That never decreases, so the command is idempotent, and never passes the store's time, so a client
/// whose clock is ahead cannot hide later failures. It needs no memory, so a full cluster accepts it.
/// </summary>
internal sealed class RecordBackup : Operation
{
    public RecordBackup()
        : base(
            466, "server", "BACKUP|RECORD unix-time-milliseconds", "Records the time of a verified backup, for monitoring.",
            CommandFlags.Write | CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti, KeySpec.None)
    {
        // The command silences an alert, so permission for @write must not include it.
        Categories = Categories.Admin | Categories.Slow | Categories.Dangerous;
    }

    public override int Level => FeatureLevel.V6;

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out var time) && time > 0 ? null : "ERR the time of a backup must be a positive integer";

    internal override void Run(ref Execution x)
    {
        var recorded = x.Log.Parts.BackupTime;
        recorded.Value = Math.Max(recorded.Value, Math.Min(x.Integer(2), x.Now));
        x.Reply.Integer(recorded.Value);
    }
}
