namespace AkkaKv.Differential;

internal enum Via
{
    Direct,
    Transaction,
    Script,
    Resp3Script,
}

/// <summary>One generated command, and how it is sent.</summary>
internal sealed record Step(IReadOnlyList<string> Arguments, Via Via = Via.Direct)
{
    private const string Script = "return redis.pcall(unpack(ARGV))";

    /// <summary>The command in upper case, with its subcommand if it has one.</summary>
    public string Name { get; } = string.Join(' ', Arguments.Take(IsContainer(Arguments[0]) ? 2 : 1)).ToUpperInvariant();

    public IReadOnlyList<IReadOnlyList<string>> Requests => Via switch
    {
        Via.Transaction => [["MULTI"], Arguments, ["EXEC"]],
        Via.Script => [["EVAL", Script, "0", .. Arguments]],
        Via.Resp3Script => [["EVAL", "redis.setresp(3) " + Script, "0", .. Arguments]],
        _ => [Arguments],
    };

    /// <summary>The servers may hold different data after this step, so the episode deletes its key next.</summary>
    public bool HasRandomEffect => Arguments.Count > 1 && (Name == "SPOP" || (Name == "XADD" && Has("*")));

    /// <summary>The keys whose encoding in Redis decides whether the result has a defined order.</summary>
    public IEnumerable<string> ListedKeys => Arguments.Skip(1).Take(Name switch
    {
        "SINTER" or "SUNION" or "SDIFF" or "SINTERSTORE" or "SUNIONSTORE" or "SDIFFSTORE" => Arguments.Count,
        "SMEMBERS" or "SSCAN" or "SORT" or "SORT_RO" or "HKEYS" or "HVALS" or "HGETALL" or "HSCAN" => 1,
        _ => 0,
    });

    public static bool IsContainer(string name) => name is "OBJECT" or "XGROUP" or "XINFO" or "JSON.DEBUG" or "FT.CURSOR" or "FT.CONFIG";

    public bool Has(params string[] options) => Arguments.Skip(1).Intersect(options, StringComparer.OrdinalIgnoreCase).Any();

    /// <summary>Returns the argument after each occurrence of an option.</summary>
    public IEnumerable<string> ValuesOf(string option) =>
        Arguments.Skip(1).Where((_, i) => Arguments[i].Equals(option, StringComparison.OrdinalIgnoreCase));

    /// <summary>Takes the replies to <see cref="Requests"/> and returns the command's own.</summary>
    public Reply TakeReply(Queue<Reply> replies)
    {
        var first = replies.Dequeue();
        if (Via != Via.Transaction) return first;
        var (queued, executed) = (replies.Dequeue(), replies.Dequeue());
        return queued.IsError ? queued : executed.Items is [var only] ? only : executed;
    }

    public override string ToString() =>
        string.Join(' ', Arguments.Select(argument => argument.Length == 0 ? "\"\"" : argument)) + (Via == Via.Direct ? "" : $"  ({Via})");
}
