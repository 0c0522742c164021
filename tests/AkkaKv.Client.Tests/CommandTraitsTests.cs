using System.Text;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Client.Tests;

/// <summary>Compares what the clients know about commands with what the server declares.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class CommandTraitsTests(SharedStores stores)
{
    [Theory]
    [InlineData("BLPOP 7 1.5", 1.5)]
    [InlineData("blmove a b LEFT RIGHT 0", double.PositiveInfinity)]
    [InlineData("BZMPOP 3 1 key MIN COUNT 9", 3)]
    [InlineData("XREADGROUP GROUP block 9 BLOCK 250 STREAMS key 1", 0.25)]
    [InlineData("WAIT 1 500", 0.5)]
    [InlineData("BLPOP", double.PositiveInfinity)]
    [InlineData("XREAD STREAMS block 1", 0)]
    public void Timeout_of_a_blocking_command_is_found(string line, double seconds)
    {
        var words = line.Split(' ');

        Assert.Equal(seconds, new Request(words[0], [.. words[1..].Select(Encoding.ASCII.GetBytes)]).BlockSeconds);
    }

    [Fact]
    public async Task Reads_blocking_commands_and_keys_are_those_of_the_server()
    {
        string[] filler = ["1", "1", "1", "1"];
        var wrong = new List<string>();
        foreach (var command in (await stores.Single.ExecuteAsync("COMMAND", [])).AsList().Select(static entry => entry.AsList()))
        {
            var name = $"{command[0]}";
            IReadOnlyList<CommandReply>[] forms = [command, .. command[9].AsList().Select(static entry => entry.AsList())];
            string[] flags = [.. forms.SelectMany(static form => form[2].AsList()).Select(static flag => $"{flag}")];
            var firstKey = forms.Max(static form => form[3].AsInt64());
            var request = new Request(name, Bytes(filler));

            // A command with subcommands is a read only if all of them are.
            var isRead = command[2].AsList().Any(static flag => $"{flag}" == "readonly");
            if (isRead ? !request.IsRead : request.IsRead && flags.Contains("write"))
                wrong.Add($"{name}: read");
            if (name == "cluster")
                wrong.AddRange(forms[1..].Select(static form => $"{form[0]}").Where(static form => !IsReadingSubcommand(form)));
            if (flags.Contains("blocking") && !request.IsBlocking && name is not ("xread" or "xreadgroup"))
                wrong.Add($"{name}: blocking");
            if (!flags.Contains("movablekeys") && CommandTraits.IndexOfKey(name, Bytes(filler)) + 1 != (firstKey == 0 ? null : firstKey)
                && await IsAllowedAsync(name))
            {
                wrong.Add($"{name}: key");
            }
        }

        Assert.True(wrong.Count == 0, $"Correct CommandTraits for {string.Join(", ", wrong)}");
    }

    [Theory]
    [InlineData("EVAL script 1 key argument", "key", false)]
    [InlineData("EVAL script 0 argument", null, false)]
    [InlineData("ZUNION 2 key other", "key", false)]
    [InlineData("ZUNIONSTORE key 1 other", "key", false)]
    [InlineData("BLMPOP 0 1 key LEFT", "key", true)]
    [InlineData("XREAD COUNT 1 STREAMS block 0", "block", false)]
    [InlineData("xread block 0 streams key 0", "key", true)]
    [InlineData("XREAD BLOCK 0 STREAMS akkakv:changes 0", null, true)]
    [InlineData("XREADGROUP GROUP streams block STREAMS key >", "key", false)]
    [InlineData("XREADGROUP GROUP", null, false)]
    [InlineData("EVAL", null, false)]
    public void Key_and_blocking_depend_on_the_arguments(string line, string? key, bool isBlocking)
    {
        var words = line.Split(' ');

        var request = new Request(words[0], Bytes(words[1..]));

        Assert.Equal((key, isBlocking), (request.Key is null ? null : Encoding.UTF8.GetString(request.Key), request.IsBlocking));
    }

    private static ReadOnlyMemory<byte>[] Bytes(string[] words) => [.. words.Select(Encoding.UTF8.GetBytes)];

    private static bool IsReadingSubcommand(string name) =>
        name.Split('|') is [var command, var subcommand] && CommandTraits.IsRead(command, Bytes([subcommand]));

    /// <summary>A client refuses a command that needs its own connection before it notices that it is disposed.</summary>
    private async Task<bool> IsAllowedAsync(string command)
    {
        var client = SharedStores.ClientOf(stores.Single);
        await client.DisposeAsync();
        return await Record.ExceptionAsync(() => client.ExecuteAsync(command, [])) is ObjectDisposedException;
    }
}
