using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Access;

/// <summary>Users come back exactly as they were, even if their lines of ACL LIST would mean something else as rules.</summary>
public sealed class StoredUserTests
{
    /// <summary>A user's name and rules, separated by commas.</summary>
    public static TheoryData<string> OddUsers =>
    [
        "app,%R~*,~app:*,%W~*", "app,~app:*,%R~*,%W~*", "app,(~a) +get)", "app,(+select|0) +get)", "app,(~a\nuser &\n#),(~b)",
        "on,(~user\t)", "off,on,(~a\nuser)", "app,~voil\u00C3\u00A0",
    ];

    [Theory]
    [MemberData(nameof(OddUsers))]
    public void Every_stored_form_is_exact(string user)
    {
        var users = ListOf(user);

        Assert.Null(UserArgument.Decode(UserArgument.Encode(users, Features.V6), Features.V6, out var logged));
        UserList?[] copies = [UserCodec.Decode(UserCodec.Encode(users)), LegacyUserText.Decode(users.ToString()), logged];

        Assert.All(copies, copy => Assert.True(copy?.IsSameAs(users)));
        Assert.All(copies, copy => Assert.Equal(users.ToString(), copy!.ToString()));
    }

    [Theory]
    [MemberData(nameof(OddUsers))]
    public void A_store_below_level_6_refuses_what_it_would_misread(string user)
    {
        var argument = TestLog.Text(UserArgument.Encode(ListOf(user), Features.V6));

        Assert.NotNull(TestCommands.ValidateAt(FeatureLevel.V5, "ACL", "LOAD", argument));
        Assert.Null(TestCommands.ValidateAt(FeatureLevel.V6, "ACL", "LOAD", argument));
    }

    [Fact]
    public void Ordinary_users_are_logged_as_every_level_reads_them()
    {
        var users = ListOf("app,on,~app:*,(%R~other:* +get)");

        Assert.Equal(users.ToString(), TestLog.Text(UserArgument.Encode(users, Features.V6)));
    }

    [Theory]
    [InlineData("app,~app:*,%RW~*")]
    [InlineData("app,%R~*,~app:*,%W~*")]
    public void A_store_below_level_6_gets_the_same_permissions_without_redundant_patterns(string user)
    {
        Assert.Null(UserArgument.Decode(UserArgument.Encode(ListOf(user), Features.V5), Features.V5, out var logged));

        Assert.True(logged.IsSameAs(ListOf("app,~*")));
    }

    [Fact]
    public void Damaged_bytes_are_refused_without_an_exception()
    {
        var users = ListOf("app,on,#" + User.HashOf("a"u8) + ",%R~a,&b,+@read,(~c +config|get)");
        var (bytes, text) = (UserCodec.Encode(users), users.ToString());

        for (var length = 0; length < bytes.Length; length++) Assert.Null(UserCodec.Decode(bytes.AsSpan(0, length)));
        for (var at = 0; at < text.Length; at++) Assert.False(LegacyUserText.Decode(text.Remove(at, 1))?.IsSameAs(users) ?? false);
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
        {
            byte[] damaged = [.. bytes];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.True(UserCodec.Decode(damaged) is not { } decoded || decoded.Find(User.DefaultName) is not null);
        }
    }

    private static UserList ListOf(string user)
    {
        var words = user.Split(',');
        Assert.Null(new User(words[0]).Change(words[1..], out var changed));
        return UserList.Open.With(changed);
    }
}
