using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

internal static class LinkSubmissions
{
    /// <summary>Submits a command as another shard's link does.</summary>
    public static string Submit<T>(this GatewayFixture fixture, params object[] arguments)
        where T : ShardOperation
    {
        var (writer, sink) = (new OperationWriter(), new AwaitedReply());
        writer.Write(OperationTable.Get<T>(), ShardOperation.Request<T>(arguments).Arguments, Limits.ValueBytesMax);
        fixture.Context.KeyValue.Tell(new ClientRequest(writer.Take(), 1, sink), ActorRefs.NoSender);
        Assert.True(sink.Task.Wait(RawClient.Timeout));
        return sink.Task.Result;
    }

    private sealed class AwaitedReply : TaskCompletionSource<string>, IClientReplySink
    {
        public void OnReply(ClientReply reply)
        {
            var results = reply.Results.Span;
            using var writer = new ReplyWriter();
            ReplyTranscoder.Copy(ref results, writer);
            new ReplyReader().Read(writer.Written.Span, out var value, out _);
            SetResult(value!.ToString());
        }
    }
}
