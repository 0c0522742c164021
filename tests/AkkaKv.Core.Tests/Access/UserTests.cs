using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Access;

public sealed class UserTests
{
    private const string Hash = "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"; // The SHA-256 of "pw".

    /// <summary>The expected text is that of Redis 7, except for the order of command rules.</summary>
    [Theory]
    [InlineData("", "off resetchannels -@all")]
    [InlineData("on nopass allkeys allchannels allcommands", "on nopass ~* &* +@all")]
    [InlineData("on >pw ~a* %R~b* %W~c &ch* +@read +set -get +client|id",
        $"on #{Hash} ~a* %R~b* %W~c resetchannels &ch* -@all +@read +set -get +client|id")]
    [InlineData("(%R~sel +get ~x)", "off resetchannels -@all (%R~sel ~x resetchannels -@all +get)")]
    [InlineData(">pw <pw", "off resetchannels -@all")]
    [InlineData("nopass >pw", $"off #{Hash} resetchannels -@all")]
    [InlineData("+config|get +config -config|set", "off resetchannels -@all +config -config|set")]
    [InlineData("+get -@write +@all -get", "off resetchannels +@all -get")]
    [InlineData("%R~a %W~a", "off ~a resetchannels -@all")]
    [InlineData("on nopass ~* &* +@all reset", "off resetchannels -@all")]
    public void Rules_are_formatted_as_in_Redis(string rules, string expected)
    {
        Assert.Null(UserList.Join(rules.Split(' ', StringSplitOptions.RemoveEmptyEntries), out var joined));
        Assert.Null(new User("joe").Change(joined, out var user));
        Assert.Equal("user joe " + expected, user.ToString());
        Assert.Null(UserList.Read(user.ToString(), out var list));
        Assert.Equal(user.ToString(), list.Find("joe")!.ToString());
    }

    [Fact]
    public void Stored_pattern_keeps_a_last_byte_that_is_white_space_in_Latin_1()
    {
        Assert.Null(new User("joe").Change(["~voil\u00C3\u00A0"], out var user));

        Assert.Null(UserList.ReadUntrimmed(user.ToString(), Features.Current, out var list));
        Assert.Equal(user.ToString(), list.Find("joe")!.ToString());
    }

    [Theory]
    [InlineData("foo", "Syntax error")]
    [InlineData("%X~a", "Syntax error")]
    [InlineData("%~a", "Syntax error")]
    [InlineData("(on)", "Syntax error")]
    [InlineData("(>pw)", "Syntax error")]
    [InlineData("~a b", "Syntax error")]
    [InlineData("+@nocat", "Unknown command or category name in ACL")]
    [InlineData("#12", "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters")]
    [InlineData("", "Syntax error")]
    [InlineData("%", "Syntax error")]
    [InlineData("+", "Unknown command or category name in ACL")]
    [InlineData("+@17", "Unknown command or category name in ACL")]
    public void Invalid_rules_change_nothing(string rule, string problem)
    {
        var user = new User("joe");
        Assert.Equal($"Error in ACL SETUSER modifier '{rule}': {problem}", user.Change(["on", rule], out var changed));
        Assert.Same(user, changed);
    }

    [Theory]
    [InlineData("~a* +@all", "GET a1", null)]
    [InlineData("~a* +@all", "MGET a1 b1", "Key b1")]
    [InlineData("~a* +@all", "SET b1 x", "Key b1")]
    [InlineData("~a* +get", "SET a1 x", "Command set")]
    [InlineData("%R~a %W~b +@all", "COPY a b", null)]
    [InlineData("%R~a %W~b +@all", "COPY b a", "Key b")]
    [InlineData("%R~a %W~b +@all", "RENAME a b", "Key a")]
    [InlineData("%W~a +@all", "SET a x", null)]
    [InlineData("%W~a +@all", "SET a x GET", "Key a")]
    [InlineData("%W~a +@all", "INCR a", "Key a")]
    [InlineData("%W~a +@all", "STRLEN a", null)]
    [InlineData("%W~a +@all", "SETEX a 10 GET", null)]
    [InlineData("%R~a +@all", "BITFIELD a GET u8 0 GET u8 8", null)]
    [InlineData("%R~a +@all", "BITFIELD a GET u8 0 SET u8 0 1", "Key a")]
    [InlineData("%W~a +@all", "BITFIELD a SET u8 0 1", "Key a")]
    [InlineData("%R~s* %W~d +@all", "SUNIONSTORE d s1 s2", null)]
    [InlineData("%R~s* %W~d +@all", "ZUNIONSTORE d 2 s1 s2", null)]
    [InlineData("%R~s* %W~d +@all", "ZUNIONSTORE s1 2 s1 s2", "Key s1")]
    [InlineData("%R~s* %W~d +@all", "SORT s1 STORE d", null)]
    [InlineData("%R~s* %W~d +@all", "SORT s1 STORE s2", "Key s2")]
    [InlineData("~s* +@all", "SORT s1 BY w*", "ManyKeys BY option of SORT")]
    [InlineData("~s* +@all", "SORT s1 GET w*", "ManyKeys GET option of SORT")]
    [InlineData("~s* +@all", "SORT s1 BY nosort", null)]
    [InlineData("~s* %R~* +@all", "SORT s1 BY w*", null)]
    [InlineData("~a +get (~b +set)", "GET a", null)]
    [InlineData("~a +get (~b +set)", "SET b x", null)]
    [InlineData("~a +get (~b +set)", "GET b", "Key b")]
    [InlineData("~* +@all -@dangerous", "FLUSHALL", "Command flushall")]
    [InlineData("~* +@all -xgroup", "XGROUP DESTROY a g", "Command xgroup|destroy")]
    [InlineData("~* +xgroup|destroy", "XGROUP DESTROY a g", null)]
    public void Requests_are_authorized_by_the_rules_of_the_user(string rules, string request, string? denial)
    {
        Assert.Null(UserList.Read("user joe " + rules, out var list));
        var writer = new OperationWriter();
        writer.Add(request.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        var refusal = list.Find("joe")!.Authorize(frame.Operation, frame.Arguments);
        Assert.Equal(denial, refusal is null ? null : $"{refusal.Kind} {refusal.Name}");
    }

    [Fact]
    public void Only_a_user_with_all_permissions_is_unrestricted()
    {
        Assert.True(UserList.Open.Find("default")!.IsUnrestricted);
        Assert.Null(UserList.Read("user joe on ~* &* +@all -get", out var list));
        Assert.False(list.Find("joe")!.IsUnrestricted);
    }

    /// <summary>A long key and patterns crafted for it must not delay other clients.</summary>
    [Fact]
    public void Pathological_patterns_are_bounded_and_denied()
    {
        var pathological = string.Concat(Enumerable.Repeat("*a", 400)) + "b";
        Assert.Null(new User("joe").Change([.. Enumerable.Range(0, 900).Select(i => $"~*{i}{pathological}"), "+@all"], out var user));
        var key = new string('a', 60_000);
        var data = Encoding.Latin1.GetBytes("GET" + key);
        var get = OperationTable.All.Single(operation => operation.Name == "get");

        // A pause of the machine lengthens one measurement, whereas an unbounded match lengthens all of them.
        var durations = Enumerable.Range(0, 3).Select(_ =>
        {
            var clock = Environment.TickCount64;
            Assert.NotNull(user.Authorize(get, new RequestArguments(data, [new(0, 3), new(3, key.Length)])));
            return Environment.TickCount64 - clock;
        });
        Assert.InRange(durations.Min(), 0, 1_000);
    }

    [Fact]
    public void Passwords_are_stored_as_hashes_and_a_user_may_have_several()
    {
        Assert.Null(new User("joe").Change(["on", ">pw", ">other"], out var user));
        Assert.True(user.IsPassword("pw"u8));
        Assert.True(user.IsPassword("other"u8));
        Assert.False(user.IsPassword("p"u8));
        Assert.DoesNotContain("pw", user.ToString(), StringComparison.Ordinal);
        Assert.Null(user.Change(["off"], out var off));
        Assert.False(off.IsPassword("pw"u8));
    }

    [Fact]
    public void Users_are_a_part_of_the_state_and_of_its_snapshots()
    {
        var log = new TestLog();
        Assert.Null(log.State.Users);
        Assert.Equal("OK", log.Do("ACL", "SETUSER", "user ann on nopass +get", "joe", "on", "~a*", "+get"));
        Assert.Equal("OK", log.Do("ACL", "SETUSER", "user late on", "joe", "-get"));
        Assert.Equal(["ann", "default", "joe"], log.State.Users!.Users.Select(user => user.Name));
        var refusal = log.Do("ACL", "SETUSER", "", "joe", "off", "!" + Hash);
        Assert.StartsWith("-ERR Error in ACL SETUSER modifier", refusal, StringComparison.Ordinal);
        Assert.True(log.State.Users.Find("joe")!.IsEnabled);
        Assert.Equal("1", log.Do("ACL", "DELUSER", "", "ann", "nobody"));
        Assert.Equal("-ERR The 'default' user cannot be removed", log.Do("ACL", "DELUSER", "", "joe", "default"));

        var restored = SnapshotTests.Read(SnapshotTests.Write(log.State), 1_000);
        Assert.Equal(log.State.Users.ToString(), restored.Users!.ToString());
        Assert.Equal("OK", log.Do("ACL", "LOAD", "user ann on"));
        Assert.Equal("user ann on resetchannels -@all\nuser default on nopass ~* &* +@all\n", log.State.Users.ToString());
    }

    [Theory]
    [InlineData("user", "line 1 should begin with 'user' and a name")]
    [InlineData("# a\n\nuser a on\nuser a on", "line 4: the user 'a' comes twice")]
    [InlineData("user a (on", "line 1: Unmatched parenthesis in acl selector starting at '(on'.")]
    [InlineData("user a what", "line 1: Error in ACL SETUSER modifier 'what': Syntax error")]
    public void Invalid_ACL_file_error_names_the_line(string text, string problem) => Assert.Equal(problem, UserList.Read(text, out _));
}
