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
}
