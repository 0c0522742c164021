using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

public sealed class RefusalTextTests
{
    /// <summary>A reworded refusal would silently end the failover of scripts, also in released clients.</summary>
    [Fact]
    public void Clients_can_tell_a_refusal_from_the_error_of_a_script()
    {
        var failures = Enum.GetValues<ReplyStatus>().Where(static status => status != ReplyStatus.Committed);
        string[] errors =
            [.. failures.Select(static status => StatusErrors.For(status)), StatusErrors.Suspended, Errors.NotYetSupported("fcall")];

        Assert.All(errors, static error => Assert.Equal(ErrorReplies.KindOf(error), ScriptErrors.KindOf(error)));
    }
}
