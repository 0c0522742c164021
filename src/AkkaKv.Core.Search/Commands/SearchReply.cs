using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Writes the reply of FT.SEARCH.</summary>
internal sealed class SearchReply(SearchOptions options, WorkBudget budget)
{
    public void Write(ReplyWriter reply, long total, List<SearchRow> rows)
    {
        foreach (var isResp3 in reply.PerProtocol())
        {
            if (isResp3) WriteResp3(reply, total, rows);
            else WriteResp2(reply, total, rows);
        }
    }

    private static void WriteValue(ReplyWriter reply, ReadOnlyMemory<byte>? value)
    {
        if (value is { } bytes) reply.Bulk(bytes.Span);
        else reply.Null();
    }

    private void WriteFields(ReplyWriter reply, List<NamedValue> fields, bool isExpanded)
    {
        foreach (var (name, value) in fields)
        {
            reply.Bulk(name.Span);
            if (isExpanded && value is { } json) ExpandedValue.Write(reply, json.Span, budget);
            else WriteValue(reply, value);
        }
    }

    private void WriteResp2(ReplyWriter reply, long total, List<SearchRow> rows)
    {
        var perRow = 1 + (options.WithScores ? 1 : 0) + (options.WithPayloads ? 1 : 0) + (options.WithSortKeys ? 1 : 0)
            + (options.HasContent ? 1 : 0);
        ResultEnvelope.BeginResp2(reply, total, perRow * rows.Count);
        foreach (var row in rows)
        {
            if (reply.IsTooLong) return;
            reply.Bulk(row.Key.Span);
            if (options.WithScores) reply.Double(row.Score);
            if (options.WithPayloads) WriteValue(reply, row.Payload);
            if (options.WithSortKeys) WriteValue(reply, row.SortKey);
            if (options.HasContent) reply.Array(2 * row.Fields.Count);
            WriteFields(reply, row.Fields, options.Query.IsExpanded);
        }
    }

    private void WriteResp3(ReplyWriter reply, long total, List<SearchRow> rows)
    {
        ResultEnvelope.BeginResp3(reply, rows.Count, options.Query.IsExpanded);
        for (var i = 0; i < rows.Count && !reply.IsTooLong; i++) WriteResp3(reply, rows[i]);
        ResultEnvelope.EndResp3(reply, total);
    }

    private void WriteResp3(ReplyWriter reply, SearchRow row)
    {
        List<NamedValue> members = [new("id"u8.ToArray(), row.Key)];
        if (options.WithPayloads) members.Add(new("payload"u8.ToArray(), row.Payload));
        if (options.WithSortKeys) members.Add(new("sortkey"u8.ToArray(), row.SortKey));
        reply.Map(members.Count + (options.WithScores ? 1 : 0) + (options.HasContent ? 2 : 1));
        WriteFields(reply, members, isExpanded: false);
        if (options.WithScores)
        {
            reply.Bulk("score"u8);
            reply.Double(row.Score);
        }

        if (options.HasContent)
        {
            reply.Bulk("extra_attributes"u8);
            reply.Map(row.Fields.Count);
            WriteFields(reply, row.Fields, options.Query.IsExpanded);
        }

        reply.Bulk("values"u8);
        reply.Array(0);
    }
}
