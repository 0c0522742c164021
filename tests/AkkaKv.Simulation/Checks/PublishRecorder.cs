using System.Text;
using AkkaKv.Core;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// Records what scripts publish on one server. Checks that it matches the canonical log and that nothing is published twice, even across
/// restarts.
/// </summary>
/// <param name="visible">The recorder of the canonical log; null for that recorder itself.</param>
internal sealed class PublishRecorder(PublishRecorder? visible) : IScriptSubscribers
{
    private readonly Dictionary<LogIndex, string> _published = [];

    /// <summary>The number of entries that published a message.</summary>
    public int Count => _published.Count;

    public bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => true;

    public void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
    {
        var text = new StringBuilder();
        foreach (var message in messages)
            text.Append($"{message.IsSharded} {Convert.ToHexString(message.Channel)} {Convert.ToHexString(message.Content)} ");
        if (!_published.TryAdd(index, text.ToString()))
            throw new SafetyViolationException($"R24: the messages of {index} were published twice");
        if (visible is not null && visible._published.GetValueOrDefault(index) != _published[index])
            throw new SafetyViolationException($"R24: a server publishes {_published[index]} at {index}, unlike the visible log");
    }
}
