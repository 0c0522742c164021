namespace AkkaKv.Faults.Tests.Processes;

/// <summary>
/// Drops selected packets between the servers of a <see cref="TestNetwork"/>, with nftables rules in the receiver's namespace. The sender
/// gets no error, and the test's clients are not affected.
/// </summary>
internal sealed class PacketFilter
{
    private const string Table = "table ip faults";

    private readonly TestNetwork _network;

    /// <summary>The servers whose namespace has rules.</summary>
    private readonly HashSet<int> _filtered = [];

    private PacketFilter(TestNetwork network) => _network = network;

    /// <summary>Whether a rule has matched, which shows that the fault has taken effect.</summary>
    public bool HasDroppedPackets =>
        _filtered.Any(server => Nft(server, $"list {Table}").Split("counter packets ").Skip(1).Any(static count => count[0] != '0'));

    /// <summary>Creates the filter.</summary>
    /// <returns>Null, with a reason, if the machine does not support its rules.</returns>
    public static PacketFilter? TryCreate(TestNetwork network, out string reason)
    {
        var filter = new PacketFilter(network);
        try
        {
            filter.Lose(from: 2, to: 1, percent: 1);
            filter.Heal();
        }
        catch (InvalidOperationException e)
        {
            reason = e.Message;
            return null;
        }

        reason = "";
        return filter;
    }

    /// <summary>Drops the packets from one server to a port of another, on new and existing connections.</summary>
    public void Block(int from, int to, int port) => Drop(from, to, $"tcp dport {port}");

    /// <summary>Drops a random share of the packets from one server to another.</summary>
    public void Lose(int from, int to, int percent) => Drop(from, to, $"numgen random mod 100 < {percent}");

    public void Heal()
    {
        foreach (var server in _filtered)
            Nft(server, $"delete {Table}");
        _filtered.Clear();
    }

    private void Drop(int from, int to, string condition)
    {
        Nft(to, $"add {Table}; add chain ip faults incoming {{ type filter hook input priority 0; }}; "
            + $"add rule ip faults incoming ip saddr {_network.Address(from)} {condition} counter drop");
        _filtered.Add(to);
    }

    private string Nft(int server, string commands)
    {
        var (succeeded, output) = ChildProcess.TryRun("ip", "netns", "exec", _network.Namespace(server), "nft", commands);
        return succeeded ? output : throw new InvalidOperationException($"`nft {commands}` failed: {output.Trim()}");
    }
}
