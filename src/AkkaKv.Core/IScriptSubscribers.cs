namespace AkkaKv.Core;

/// <summary>
/// Those who listen to channels at one server. What scripts publish they are told by the replica beside them, which runs the same scripts
/// as all others. Called on the replica's thread: it is quick, does not throw and does not call back.
/// </summary>
public interface IScriptSubscribers
{
    /// <summary>Whether anybody may listen to a channel. No script ever learns it: it is not the same at all servers.</summary>
    bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel);

    /// <summary>An entry was applied, and its scripts have said this, in order, as far as it is heard.</summary>
    void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages);
}

/// <summary>What a script has published.</summary>
/// <param name="IsSharded">For those who listen to shard channels.</param>
/// <param name="Channel">Nobody writes to it.</param>
/// <param name="Content">Nor to this.</param>
public readonly record struct ScriptMessage(bool IsSharded, byte[] Channel, byte[] Content);
