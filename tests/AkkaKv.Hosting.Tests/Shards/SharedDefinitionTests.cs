using AkkaKv.Core.Operations.Scripts;

namespace AkkaKv.Hosting.Tests.Shards;

public sealed class SharedDefinitionTests
{
    [Fact]
    public async Task Change_at_any_shard_is_in_effect_at_all_shards_when_it_is_acknowledged()
    {
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(3, static (shard, options) =>
            options with { Requirepass = shard == 0 ? "secret" : "", MaxValueSize = 2_000_000 });
        Assert.Equal(["-NOAUTH Authentication required.", "+OK"], Ask(deployment, 2, "DBSIZE", "AUTH secret"));

        var library = "#!lua name=large\nredis.register_function('f', function() return 7 end) --" + new string('x', 1_000_000);
        await deployment[1].ExecuteAsync("FUNCTION", ["LOAD", library]);
        Assert.All([0, 1, 2], shard => Assert.Equal(1, deployment[shard].View.State.ScriptsKept.Functions));

        var replies = Ask(deployment, 2, "AUTH secret", "ACL SETUSER app on >p +fcall", "CONFIG SET requirepass next");
        Assert.Equal(["+OK", "+OK", "+OK"], replies);
        for (var shard = 0; shard < 3; shard++)
            Assert.Equal(["+OK", "+OK", ":7"], Ask(deployment, shard, "AUTH next", "AUTH app p", "FCALL f 0"));

        await deployment[2].ExecuteAsync("SCRIPT", ["LOAD", "return 1"]);
        Assert.Equal(["+OK", ":1"], Ask(deployment, 2, "AUTH next", $"EVALSHA {ScriptId.Of("return 1"u8)} 0"));
        await deployment.EachAsync(shard => deployment[shard].View.State.ScriptsKept.Scripts == 1);
    }

    private static string[] Ask(EmbeddedDeployment deployment, int shard, params string[] commands)
    {
        using var client = deployment.Connect(shard);
        return client.Ask(commands);
    }
}
