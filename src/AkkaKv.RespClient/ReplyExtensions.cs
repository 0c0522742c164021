using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>Reads the named fields of replies.</summary>
internal static class ReplyExtensions
{
    /// <summary>Returns a value of a map, which in RESP2 is an array of names and values; null if the name is missing.</summary>
    public static RespValue? Field(this RespValue map, string name) =>
        map.Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?.ElementAtOrDefault(1);

    /// <summary>Returns a map whose values are strings or numbers.</summary>
    public static Dictionary<string, string> ToFields(this RespValue map) => ToFields(map.Items.Select(static item => item.Text).Chunk(2));

    /// <summary>Returns the fields in the text of a reply to INFO.</summary>
    public static Dictionary<string, string> ParseInfo(string info) =>
        ToFields(info.Split('\n').Select(static line => line.Trim().Split(':', 2)));

    /// <summary>Returns true if a reply to HELLO is that of a server in cluster mode.</summary>
    public static bool ShowsClusterMode(this RespValue hello) => hello.Field("mode")?.Text == "cluster";

    private static Dictionary<string, string> ToFields(IEnumerable<string[]> pairs)
    {
        var fields = new Dictionary<string, string>();
        foreach (var pair in pairs.Where(static pair => pair.Length == 2))
            fields[pair[0]] = pair[1];
        return fields;
    }
}
