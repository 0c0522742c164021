namespace AkkaKv.Testing;

/// <summary>One server process for the tests that need only an empty store. They must run one at a time.</summary>
public class SharedServer : IDisposable
{
    private readonly ProcessCluster _cluster = new(1, $"bootstrap-delay = 0s, {Patience.SingleServer}");

    public SharedServer()
    {
        Server.Start();
        Wait.For(() => Server.ExpectAsync("SET ready 1", "+OK"));
    }

    internal ServerUnderTest Server => _cluster[1];

    public virtual void Dispose()
    {
        _cluster.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Removes the keys, functions, scripts and users of earlier tests.</summary>
    internal ServerUnderTest Emptied()
    {
        using var client = Server.Connect();
        client.RequireAll([["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]]);
        foreach (var user in client.Require("ACL", "USERS").Items.Select(static user => user.Text).Except(["default"]).ToList())
            client.Require("ACL", "DELUSER", user);
        return Server;
    }
}
