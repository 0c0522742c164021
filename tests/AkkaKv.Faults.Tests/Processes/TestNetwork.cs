namespace AkkaKv.Faults.Tests.Processes;

/// <summary>
/// One network namespace per server, connected by a bridge that this process is also on. A link is cut in one direction by giving the
/// sender a wrong MAC address for the receiver, so packets are dropped silently. The test's clients can always reach every server, which
/// exposes stale reads.
/// </summary>
internal sealed class TestNetwork : IDisposable
{
    private const string UnusedMacAddress = "02:00:00:00:de:ad";
    private const int BridgeHost = 14;

    private static int _created;

    /// <summary>The networks of one process divide a /24 subnet into 16 blocks.</summary>
    private readonly int _block = Interlocked.Increment(ref _created) % 16;
    private readonly string _subnet = $"10.{200 + (Environment.ProcessId % 50)}.{Environment.ProcessId / 50 % 250}";
    private readonly HashSet<(int From, int To)> _cuts = [];
    private readonly string _name;
    private readonly int _servers;
    private LongLink? _longLink;

    private TestNetwork(int servers) => (_servers, _name) = (servers, $"kv{Environment.ProcessId % 10_000}-{_block:x}");

    /// <summary>Creates the network.</summary>
    /// <returns>Null, with a reason, if the machine does not allow it.</returns>
    public static TestNetwork? TryCreate(int servers, out string reason)
    {
        reason = "";
        if (!Environment.IsPrivilegedProcess)
        {
            reason = "network namespaces need root";
            return null;
        }

        var network = new TestNetwork(servers);
        foreach (var command in network.Commands())
        {
            var (succeeded, output) = ChildProcess.TryRun("ip", command.Split(' '));
            if (succeeded)
                continue;
            network.Dispose();
            reason = $"`ip {command}` failed: {output.Trim()}";
            return null;
        }

        return network;
    }

    public string Namespace(int server) => $"{_name}n{server}";

    public string Address(int server) => $"{_subnet}.{(16 * _block) + server}";

    /// <summary>Drops all packets from server <paramref name="from"/> to server <paramref name="to"/>.</summary>
    public void Cut(int from, int to)
    {
        Ip($"-n {Namespace(from)} neigh replace {Address(to)} lladdr {UnusedMacAddress} dev eth0 nud permanent");
        _cuts.Add((from, to));
    }

    /// <summary>Drops all packets between one server and the others.</summary>
    public void Isolate(int server)
    {
        foreach (var other in Enumerable.Range(1, _servers).Where(other => other != server))
        {
            Cut(server, other);
            Cut(other, server);
        }
    }

    /// <summary>Moves servers to a second site. The test's clients stay at the first.</summary>
    public void MoveAway(IEnumerable<int> servers, TimeSpan roundTrip)
    {
        _longLink = new LongLink($"{_name}t1", $"{_name}t2", roundTrip);
        Ip($"link add {_name}far up type bridge");
        Ip($"link set {_name}t1 master {_name}br txqueuelen 20000 up");
        Ip($"link set {_name}t2 master {_name}far txqueuelen 20000 up");
        foreach (var server in servers)
            Ip($"link set {_name}v{server} master {_name}far");
    }

    /// <summary>Restores every link.</summary>
    public void Heal()
    {
        // `neigh flush` skips permanent entries, so each one is deleted explicitly.
        foreach (var (from, to) in _cuts)
            Ip($"-n {Namespace(from)} neigh del {Address(to)} dev eth0");
        _cuts.Clear();
    }

    public void Dispose()
    {
        for (var server = 1; server <= _servers; server++)
            ChildProcess.TryRun("ip", "netns", "del", Namespace(server));
        ChildProcess.TryRun("ip", "link", "del", $"{_name}br");
        if (Interlocked.Exchange(ref _longLink, null) is not { } link)
            return;
        link.Dispose();
        ChildProcess.TryRun("ip", "link", "del", $"{_name}far");
    }

    private IEnumerable<string> Commands()
    {
        yield return $"link add {_name}br type bridge";
        yield return $"addr add {Address(BridgeHost)}/28 dev {_name}br";
        yield return $"link set {_name}br up";
        for (var server = 1; server <= _servers; server++)
        {
            yield return $"netns add {Namespace(server)}";
            yield return $"link add {_name}v{server} type veth peer name eth0 netns {Namespace(server)}";
            yield return $"link set {_name}v{server} master {_name}br up";
            yield return $"-n {Namespace(server)} addr add {Address(server)}/28 dev eth0";
            yield return $"-n {Namespace(server)} link set lo up";
            yield return $"-n {Namespace(server)} link set eth0 up";
        }
    }

    private static void Ip(string command)
    {
        var (succeeded, output) = ChildProcess.TryRun("ip", command.Split(' '));
        if (!succeeded)
            throw new InvalidOperationException($"`ip {command}` failed: {output.Trim()}");
    }
}
