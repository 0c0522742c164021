using System.Text;

namespace AkkaKv.Resp.Tests;

public sealed class ErrorRepliesTests
{
    [Theory]
    [InlineData("LOADING the server is starting", "Transient", true)]
    [InlineData("TRYAGAIN", "Transient", true)]
    [InlineData("NOREPLICAS no majority", "Transient", true)]
    [InlineData("UNCERTAIN no reply", "Uncertain", true)]
    [InlineData("CLUSTERDOWN Hash slot not served", "ClusterDown", false)]
    [InlineData("ERR TRYAGAIN", "Permanent", false)]
    [InlineData("", "Permanent", false)]
    public void Error_is_classified_by_its_first_word(string error, string kind, bool isWorthRepeating)
    {
        Assert.Equal(kind, ErrorReplies.KindOf(error).ToString());
        Assert.Equal(isWorthRepeating, new RespValue(RespKind.Error, Encoding.UTF8.GetBytes(error), 0, []).IsWorthRepeating());
        Assert.False(new RespValue(RespKind.BulkString, Encoding.UTF8.GetBytes(error), 0, []).IsWorthRepeating());
    }

    /// <summary>The refusals are those that release 0.3.0 sends.</summary>
    [Theory]
    [InlineData("TRYAGAIN no leader was found in time; the command was not executed", "Transient")]
    [InlineData("LOADING this server is still recovering or catching up; the command was not executed", "Transient")]
    [InlineData("TRYAGAIN the cluster is being upgraded: 'fcall' works as soon as all servers have the new version", "Transient")]
    [InlineData("CLUSTERDOWN Hash slot not served", "ClusterDown")]
    [InlineData("UNCERTAIN no reply", "Uncertain")]
    [InlineData("TRYAGAIN the order is locked", "Permanent")]
    [InlineData("CLUSTERDOWN of the application", "Permanent")]
    [InlineData("ERR the command was not executed", "Permanent")]
    public void Refusal_of_a_script_needs_both_the_prefix_and_a_reserved_text(string error, string kind) =>
        Assert.Equal(kind, ScriptErrors.KindOf(error).ToString());
}
