namespace AkkaKv.Gateway.Scripting;

/// <summary>A SCRIPT KILL request that waits for the local replica's reply.</summary>
internal sealed class ScriptKill
{
    private volatile string? _error;

    /// <summary>The error to reply with: null until the replica replies, and empty if scripts were canceled.</summary>
    public string? Error
    {
        get => _error;
        set => _error = value;
    }
}
