using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.VectorSets;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>The modules of Redis whose commands are built in. Client libraries look for them before they use those commands.</summary>
internal static class Modules
{
    /// <summary>Most modules have the version of the Redis that ships them.</summary>
    private static readonly int Version =
        (CommandSpec.RedisVersion.Major * 10_000) + (CommandSpec.RedisVersion.Minor * 100) + CommandSpec.RedisVersion.Build;

    private static readonly (string Name, int Version, Predicate<CommandSpec> Has)[] All =
    [
        ("ReJSON", Version, In(Categories.Json)),
        ("bf", Version, In(Categories.Bloom | Categories.Cuckoo | Categories.Cms | Categories.TopK | Categories.TDigest)),
        ("search", Version, In(Categories.Search)),
        ("vectorset", 1, static command => command.Group == VectorSetType.Group),
    ];

    /// <summary>Returns true if a command belongs to the module with a name.</summary>
    public static bool Has(string name, CommandSpec command) =>
        Array.Exists(All, module => module.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && module.Has(command));

    /// <summary>Writes the list of MODULE LIST and HELLO.</summary>
    public static void WriteList(ReplyWriter replies)
    {
        replies.Array(All.Length);
        foreach (var (name, version, _) in All)
        {
            replies.Map(4);
            replies.Field("name", name);
            replies.Field("ver", version);
            replies.Field("path", "");
            replies.Bulk("args"u8);
            replies.Array(0);
        }
    }

    /// <summary>Writes the section of INFO.</summary>
    public static void WriteInfo(StringBuilder text)
    {
        foreach (var (name, version, _) in All)
            InfoCommand.Field(text, "module", $"name={name},ver={version},api=1,filters=0,usedby=[],using=[],options=[]");
    }

    private static Predicate<CommandSpec> In(Categories categories) => command => (command.Categories & categories) != 0;
}
