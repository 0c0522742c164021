using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

public sealed class UsersFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("utf-8", "user ann on >{0} +@all\n", "pässwört€")]
    [InlineData("utf-8", "\uFEFFuser ann on >{0} +@all\r\n", "pässwört€")]
    [InlineData("utf-16", "\uFEFFuser ann on >{0} +@all\r\n", "pässwört€")]
    [InlineData("utf-8", "# A comment\ruser\tann\ton\t>{0}\t+@all\r", "secret")]
    [InlineData("utf-8", "user ann on >{0} +@all", "voilà")]
    [InlineData("utf-8", "user ann on >{0}\r\n", "parolх")]
    [InlineData("latin1", "# Größe\nuser ann on >{0}", "secret")]
    public void Password_is_read_as_clients_send_it(string encoding, string text, string password)
    {
        var options = Read(Encoding.GetEncoding(encoding).GetBytes(text.Replace("{0}", password, StringComparison.Ordinal)));

        Assert.Equal(User.HashOf(Encoding.UTF8.GetBytes(password)), PasswordHashOfAnn(options));
        Assert.Empty(options.Source.Warnings);
    }

    [Theory]
    [InlineData("hunterä", "", "not valid UTF-8")]
    [InlineData("\"hunter\"", "", "quotes are part")]
    [InlineData("'hunter'", "", "quotes are part")]
    [InlineData("${HUNTER}", "", "variable is not replaced")]
    [InlineData("hunter", "~voil\u00C3\u00A0", "loses its last byte")]
    public void Doubtful_line_keeps_its_meaning_with_a_warning(string password, string rule, string cause)
    {
        var options = Read(Encoding.Latin1.GetBytes($"# Users\nuser ann on >{password} {rule}\n"));

        Assert.Equal(User.HashOf(Encoding.Latin1.GetBytes(password)), PasswordHashOfAnn(options));
        var warning = Assert.Single(options.Source.Warnings);
        Assert.StartsWith($"{options.UsersFile}: line 2: ", warning, StringComparison.Ordinal);
        Assert.Contains(cause, warning, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", warning, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Empty_file_gets_a_warning() =>
        Assert.Contains("the file is empty", Assert.Single(Read([]).Source.Warnings), StringComparison.Ordinal);

    private static string PasswordHashOfAnn(KeyValueStoreOptions options) =>
        Assert.Single(InitialUsers.Read(options).Find("ann")!.Passwords);

    private KeyValueStoreOptions Read(byte[] users) =>
        SettingsReader.Parse(Sample.With($"users-file = \"\"\"{_folder.Write("users.acl", users)}\"\"\""), "test");
}
