using System.Text;
using AkkaKv.Core;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// What scripts publish at one server: the same as in the visible log, and none of it twice, however often the server starts.
/// </summary>
/// <param name="visible">That of the visible log; null for itself.</param>
internal sealed class PublishRecorder(PublishRecorder? visible) : IScriptSubscribers
{
    private readonly Dictionary<LogIndex, string> _published = [];

    /// <summary>Entries that have published something.</summary>
    public int Count => _published.Count;

    public bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => true;

    public void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
    {
        var text = new StringBuilder();
        foreach (var message in messages)
            text.Append($"{message.IsSharded} {Convert.ToHexString(message.Channel)} {Convert.ToHexString(message.Content)} ");
        if (!_published.TryAdd(index, text.ToString())) throw new SafetyViolationException($"R24: the messages of {index} are said twice");
        if (visible is not null && visible._published.GetValueOrDefault(index) != _published[index])
            throw new SafetyViolationException($"R24: a server says {_published[index]} for {index}, and the visible log does not");
    }
}
