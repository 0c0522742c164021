using AkkaKv.Core.Access;
using AkkaKv.Gateway.Access;

namespace AkkaKv.Hosting;

/// <summary>Loads the ACL users that apply until a command changes a user.</summary>
internal static class InitialUsers
{
    /// <exception cref="ConfigurationProblemException">The users file is unreadable or invalid.</exception>
    public static UserList Read(KeyValueStoreOptions options)
    {
        if (options.UsersFile.Length == 0)
            return options.Requirepass.Length == 0 ? UserList.Open : UserList.WithPassword(options.Requirepass);
        if (options.Requirepass.Length > 0)
            throw ConfigurationProblemException.ForKey("akkakv.requirepass", "cannot be combined with users-file; set the password there");
        return UserList.Read(Open(options.UsersFile).Text, out var users) is { } problem
            ? throw ConfigurationProblemException.ForKey("akkakv.users-file", $"{options.UsersFile}: {problem}")
            : users;
    }

    /// <summary>Returns the lines of the users file that may not mean what their author intended.</summary>
    /// <exception cref="ConfigurationProblemException">The users file is unreadable.</exception>
    public static IEnumerable<string> WarningsOf(KeyValueStoreOptions options) =>
        options.UsersFile.Length == 0 ? [] : Open(options.UsersFile).Warnings.Select(warning => $"{options.UsersFile}: {warning}");

    private static AclFile Open(string file)
    {
        try
        {
            return AclFile.Read(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ConfigurationProblemException($"akkakv.users-file: {failure.Message}", failure);
        }
    }
}
