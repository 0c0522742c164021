namespace AkkaKv.Hosting;

/// <summary>The arguments or the configuration are invalid. The server program prints the message and exits with code 2.</summary>
public sealed class ConfigurationProblemException : Exception
{
    public ConfigurationProblemException()
    {
    }

    public ConfigurationProblemException(string message)
        : base(message)
    {
    }

    public ConfigurationProblemException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The path of the invalid setting; null if the problem is not one of a single setting.</summary>
    internal string? Key { get; private init; }

    /// <summary>Creates an exception whose message starts with the key of the invalid setting.</summary>
    public static ConfigurationProblemException ForKey(string key, string problem) => new($"{key}: {problem}") { Key = key };
}
