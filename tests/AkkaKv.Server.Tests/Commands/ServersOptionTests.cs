using System.CommandLine;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ServersOptionTests
{
    private readonly ServersOption _option = new();

    [Theory]
    [InlineData("-s a:1 -a pw", "a", 1, "default", "pw", false)]
    [InlineData("-s a:1 --user ops -a -spw --tls", "a", 1, "ops", "-spw", true)]
    [InlineData("-u redis://ops:p%40w@a", "a", 6379, "ops", "p@w", false)]
    [InlineData("-u rediss://:pw@[::1]:2/0", "::1", 2, "default", "pw", true)]
    [InlineData("-u redis://ops:pw@a --user other -a new -s b:2", "b", 2, "other", "new", false)]
    public void Addresses_carry_credentials_and_TLS(string arguments, string host, int port, string user, string password, bool usesTls)
    {
        var expected = new ServerAddress(host, port) { Credentials = new(user, password), Tls = usesTls ? new Tls() : null };
        Assert.Equal(expected with { ConnectTimeout = TimeSpan.FromSeconds(10) }, Assert.Single(_option.Read(Parse(arguments))));
    }

    [Fact]
    public void Connect_timeout_is_a_positive_number_of_seconds()
    {
        Assert.Equal(TimeSpan.FromMinutes(1), Assert.Single(_option.Read(Parse("-s a:1 --connect-timeout 60"))).ConnectTimeout);
        Assert.Contains("between 1 and", Assert.Single(Parse("--connect-timeout 0").Errors).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://ops:secret@a", "invalid URI")]
    [InlineData("redis://ops:secret@a:port", "invalid URI")]
    [InlineData("redis://ops:secret@a/3", "one database")]
    public void Unusable_URI_is_rejected_without_showing_its_password(string uri, string expected)
    {
        var message = Assert.Single(Parse($"-u {uri}").Errors).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    private ParseResult Parse(string arguments) => _option.AddTo(new Command("status")).Parse(arguments.Split(' '));
}
