namespace AkkaKv.Compatibility.Tests;

/// <summary>One server process into which the tests of a class restore.</summary>
public sealed class RestoreTarget : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);

    public RestoreTarget() => _cluster.Start(1, ServerBuild.Current);

    public string Address => _cluster[1].Address;

    public void Dispose() => _cluster.Dispose();

    /// <summary>Backups have much in common, so this asserts that nothing of an earlier one is left that could hide a loss.</summary>
    internal RawClient ConnectAndEmpty()
    {
        _cluster.WaitUntilReady(1);
        var client = _cluster[1].Connect();
        client.RequireAll([["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]]);
        foreach (var user in client.Require("ACL", "USERS").Items.Select(static user => user.Text).Except(["default"]).ToList())
            client.Require("ACL", "DELUSER", user);

        Assert.Empty(ContentDump.Keys(client));
        Assert.Empty(ContentDump.Functions(client));
        Assert.Empty(ContentDump.Indexes(client));
        Assert.Equal(["'user default on nopass ~* &* +@all'"], ContentDump.Users(client));
        return client;
    }
}
