using System.Text;
using AkkaKv.Core.Access;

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
        try
        {
            return UserList.Read(File.ReadAllText(options.UsersFile, Encoding.Latin1), out var users) is { } problem
                ? throw ConfigurationProblemException.ForKey("akkakv.users-file", $"{options.UsersFile}: {problem}")
                : users;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationProblemException($"akkakv.users-file: {failure.Message}", failure);
        }
    }
}
