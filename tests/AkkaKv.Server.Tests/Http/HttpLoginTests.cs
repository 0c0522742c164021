using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Server.Http;

namespace AkkaKv.Server.Tests.Http;

public sealed class HttpLoginTests
{
    [Theory]
    [InlineData("default:secret", true)]
    [InlineData(":secret", true)]
    [InlineData("ann:pass:word", true)]
    [InlineData("ann:", false)]
    [InlineData("ann", false)]
    [InlineData("nobody:secret", false)]
    [InlineData("gone:secret", false)]
    public void Status_page_requires_a_valid_login_when_a_password_is_set(string login, bool isAllowed)
    {
        Assert.Null(UserList.Read("user default on >secret ~* &* +@all\nuser ann on >pass:word\nuser gone off >secret", out var users));
        Assert.Equal(isAllowed, HttpLogin.Allows(users, "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(login))));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("Basic ")]
    [InlineData("Basic ?")]
    [InlineData("Bearer OnNlY3JldA==")]
    public void Missing_or_malformed_header_is_allowed_only_without_a_password(string? header)
    {
        Assert.False(HttpLogin.Allows(UserList.WithPassword("secret"), header));
        Assert.True(HttpLogin.Allows(UserList.Open, header));
    }
}
