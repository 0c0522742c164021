using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>
/// A read that replies for each match of a JSONPath, or for the first match of a legacy path. Redis's commands differ in what they reply
/// when there is nothing to read, and clients rely on that.
/// </summary>
/// <param name="kind">The kind of value that the command reads; null for any. A JSONPath gives nil for the other kinds.</param>
internal abstract class JsonReadCommand(int code, string line, string summary, JsonKind? kind, KeySpec? keys = null)
    : JsonCommand(code, line, summary, CommandFlags.ReadOnly, keys)
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (Open(x.Find(x[Keys.First]), budget, out var document) is { } wrongType) return wrongType;
        if (ParsePath(x, Keys.First + 1, budget, out var path) is { } invalid) return invalid;
        if (document.IsEmpty) return ReplyToAbsentKey(x.Reply, path);

        var matches = JsonPathEvaluator.Select(document, path);
        if (path.IsLegacy)
        {
            if (matches.Count == 0) return ReplyToAbsentPath(x.Reply, path);
            if (kind is not null && matches[0].Kind != kind) return ErrorForOtherKind(path, matches[0]);
            return Reply(ref x, document, matches[0]);
        }

        x.Reply.Array(matches.Count);
        foreach (var match in matches)
        {
            if (!budget.Visit(1)) break;
            if (kind is not null && match.Kind != kind) x.Reply.Null();
            else if (Reply(ref x, document, match) is { } error) return error;
        }

        return null;
    }

    /// <summary>Writes nil, and returns no error.</summary>
    protected static string? Nil(ReplyWriter reply)
    {
        reply.Null();
        return null;
    }

    /// <summary>Writes an integer, and returns no error.</summary>
    protected static string? Integer(ReplyWriter reply, long value)
    {
        reply.Integer(value);
        return null;
    }

    protected virtual string? ReplyToAbsentKey(ReplyWriter reply, JsonPath path) => path.IsLegacy ? Nil(reply) : JsonErrors.NoSuchKey;

    protected virtual string? ReplyToAbsentPath(ReplyWriter reply, JsonPath path) => JsonErrors.Missing(path);

    protected virtual string ErrorForOtherKind(JsonPath path, in JsonNode found) => JsonErrors.MissingOrNot(path, kind!.Value);

    /// <summary>Writes the reply for one value, or returns an error.</summary>
    protected abstract string? Reply(ref Execution x, JsonTree document, in JsonNode node);
}

internal sealed class JsonArrLen() : JsonReadCommand(
    528, "JSON.ARRLEN key [path]", "Returns the lengths of the arrays at a path.", JsonKind.Array)
{
    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node) => Integer(x.Reply, document.CountOf(node));
}

/// <summary>Replies with -1 if the value is not found. A stop of 0 is the end of the array.</summary>
internal sealed class JsonArrIndex() : JsonReadCommand(
    529, "JSON.ARRINDEX key path value [start [stop]]", "Returns the first index of a value in the arrays at a path.", JsonKind.Array)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 6 ? Errors.WrongNumberOfArguments(Name) : JsonIndexes.Check(arguments, 4, arguments.Count);

    protected override string? ReplyToAbsentKey(ReplyWriter reply, JsonPath path) => JsonErrors.Missing(path);

    protected override string ErrorForOtherKind(JsonPath path, in JsonNode found) => JsonErrors.Unexpected("array", found);

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node)
    {
        if (JsonParser.Parse(x[3], document.Budget, out var value) is { } error) return error;
        var (count, stop) = (document.CountOf(node), x.Count > 5 ? x.Integer(5) : 0);
        var index = JsonIndexes.Nearest(x.Count > 4 ? x.Integer(4) : 0, count);
        var end = stop == 0 ? count : stop < 0 ? count + stop : stop;
        for (var elements = document.ChildrenOf(node, index); index < end && elements.MoveNext(); index++)
        {
            if (document.AreEqual(elements.Current, value.Node, isStrict: true)) return Integer(x.Reply, index);
        }

        return Integer(x.Reply, -1);
    }
}

internal sealed class JsonObjLen() : JsonReadCommand(
    530, "JSON.OBJLEN key [path]", "Returns the numbers of members of the objects at a path.", JsonKind.Object)
{
    protected override string? ReplyToAbsentKey(ReplyWriter reply, JsonPath path) =>
        path.IsLegacy ? Nil(reply) : JsonErrors.MissingOrNot(path, JsonKind.Object);

    protected override string? ReplyToAbsentPath(ReplyWriter reply, JsonPath path) => Nil(reply);

    protected override string ErrorForOtherKind(JsonPath path, in JsonNode found) => JsonErrors.Unexpected("object", found);

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node) => Integer(x.Reply, document.CountOf(node));
}

internal sealed class JsonObjKeys() : JsonReadCommand(
    531, "JSON.OBJKEYS key [path]", "Returns the names of the members of the objects at a path.", JsonKind.Object)
{
    protected override string? ReplyToAbsentPath(ReplyWriter reply, JsonPath path) => Nil(reply);

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node)
    {
        x.Reply.Array((int)document.CountOf(node));
        foreach (var member in document.ChildrenOf(node)) JsonReplies.String(x.Reply, member.Name, document.Budget);
        return null;
    }
}

internal sealed class JsonStrLen() : JsonReadCommand(
    532, "JSON.STRLEN key [path]", "Returns the lengths in bytes of the strings at a path.", JsonKind.String)
{
    protected override string ErrorForOtherKind(JsonPath path, in JsonNode found) => JsonErrors.Unexpected("string", found);

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node) =>
        Integer(x.Reply, JsonString.ContentOf(node.Text, document.Budget).Length);
}

/// <summary>In RESP3, the whole reply is the only element of an array.</summary>
internal sealed class JsonTypeOf() : JsonReadCommand(533, "JSON.TYPE key [path]", "Returns the types of the values at a path.", kind: null)
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        foreach (var isResp3 in x.Reply.PerProtocol())
        {
            if (isResp3) x.Reply.Array(1);
            if (base.Run(ref x, budget) is { } error) return error;
        }

        return null;
    }

    protected override string? ReplyToAbsentKey(ReplyWriter reply, JsonPath path) => Nil(reply);

    protected override string? ReplyToAbsentPath(ReplyWriter reply, JsonPath path) => Nil(reply);

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node)
    {
        x.Reply.Bulk(node.TypeName);
        return null;
    }
}

internal sealed class JsonResp() : JsonReadCommand(534, "JSON.RESP key [path]", "Returns the values at a path as RESP.", kind: null)
{
    protected override string? ReplyToAbsentKey(ReplyWriter reply, JsonPath path) => Nil(reply);

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node)
    {
        JsonReplies.Value(x.Reply, document, node);
        return null;
    }
}

/// <summary>Counts the compact text and the keys of split containers, but not their indexes or what every key needs.</summary>
internal sealed class JsonDebugMemory() : JsonReadCommand(
    535, "JSON.DEBUG|MEMORY key [path]", "Returns the sizes in bytes of the values at a path.", kind: null, KeySpec.OneOfSubcommand)
{
    protected override string? ReplyToAbsentKey(ReplyWriter reply, JsonPath path)
    {
        if (path.IsLegacy) reply.Integer(0);
        else reply.Array(0);
        return null;
    }

    protected override string? Reply(ref Execution x, JsonTree document, in JsonNode node) => Integer(x.Reply, BytesOf(document, node));

    private static long BytesOf(JsonTree document, in JsonNode node)
    {
        long bytes = node.Text.Length;
        if (!node.IsSplit) return bytes;
        foreach (var child in document.ChildrenOf(node)) bytes += child.Start - child.Element + BytesOf(document, child);
        return bytes;
    }
}
