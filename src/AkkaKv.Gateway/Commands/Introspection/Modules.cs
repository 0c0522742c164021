using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>The modules of Redis whose commands are built in. Client libraries look for them before they use those commands.</summary>
internal static class Modules
{
    /// <summary>The modules have the version of the Redis that ships them.</summary>
    private static readonly int Version =
        (CommandSpec.RedisVersion.Major * 10_000) + (CommandSpec.RedisVersion.Minor * 100) + CommandSpec.RedisVersion.Build;

    private static readonly (string Name, Categories Commands)[] All =
    [
        ("ReJSON", Categories.Json),
        ("bf", Categories.Bloom | Categories.Cuckoo | Categories.Cms | Categories.TopK | Categories.TDigest),
        ("search", Categories.Search),
    ];

    /// <summary>Returns the categories of a module's commands; none for an unknown module.</summary>
    public static Categories CategoriesOf(string name) =>
        Array.Find(All, module => module.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Commands;

    /// <summary>Writes the list of MODULE LIST and HELLO.</summary>
    public static void WriteList(ReplyWriter replies)
    {
        replies.Array(All.Length);
        foreach (var (name, _) in All)
        {
            replies.Map(4);
            replies.Field("name", name);
            replies.Field("ver", Version);
            replies.Field("path", "");
            replies.Bulk("args"u8);
            replies.Array(0);
        }
    }

    /// <summary>Writes the section of INFO.</summary>
    public static void WriteInfo(StringBuilder text)
    {
        foreach (var (name, _) in All)
            InfoCommand.Field(text, "module", $"name={name},ver={Version},api=1,filters=0,usedby=[],using=[],options=[]");
    }
}
