using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Writes what surrounds the results in the reply of a query.</summary>
internal static class ResultEnvelope
{
    /// <param name="elements">The number of elements that follow.</param>
    public static void BeginResp2(ReplyWriter reply, long total, int elements)
    {
        reply.Array(1 + elements);
        reply.Integer(total);
    }

    /// <summary>The results must follow, and then <see cref="EndResp3"/>.</summary>
    public static void BeginResp3(ReplyWriter reply, int results, bool isExpanded)
    {
        reply.Map(5);
        reply.Bulk("attributes"u8);
        reply.Array(0);
        reply.Field("format", isExpanded ? "EXPAND" : "STRING");
        reply.Bulk("results"u8);
        reply.Array(results);
    }

    public static void EndResp3(ReplyWriter reply, long total)
    {
        reply.Field("total_results", total);
        reply.Bulk("warning"u8);
        reply.Array(0);
    }
}
