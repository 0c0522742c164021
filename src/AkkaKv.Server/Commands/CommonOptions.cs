using System.CommandLine;

namespace AkkaKv.Server.Commands;

/// <summary>Declares the options and arguments that several subcommands have.</summary>
internal static class CommonOptions
{
    public static Option<int> Number(string name, int defaultValue, string description, int minimum = 1)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => defaultValue };
        option.Validators.Add(parsed =>
        {
            if (parsed.Tokens.Count > 0 && parsed.GetValueOrDefault<int>() < minimum)
                parsed.AddError($"{name} must be at least {minimum}");
        });
        return option;
    }

    /// <summary>A positive number without a default.</summary>
    public static Option<int?> Count(string name, int maximum, string description)
    {
        var option = new Option<int?>(name) { Description = description, HelpName = "N" };
        option.Validators.Add(parsed =>
        {
            if (parsed.Tokens is [var token] && !(int.TryParse(token.Value, out var count) && count >= 1 && count <= maximum))
                parsed.AddError($"{name} must be between 1 and {maximum}, not '{token.Value}'");
        });
        return option;
    }

    /// <param name="helpName">What the help calls the value.</param>
    public static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static Option<string?> Config(string description) => Text("--config", "FILE", description);

    public static Option<string?> Data(string description) => Text("--data", "DIR", description);

    public static Option<bool> Force() => Flag("--force", "Replace the data that the store holds. Otherwise the store must be empty.");

    public static Option<bool> IgnoreClock() =>
        Flag("--ignore-clock", "Restore whatever the store's time is. Fencing tokens may then repeat, or keys expire early.");

    public static Argument<string> FileArgument(string description) => new("FILE") { Description = description };
}
