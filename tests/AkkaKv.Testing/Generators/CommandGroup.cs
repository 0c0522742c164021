namespace AkkaKv.Testing;

/// <summary>A group of <c>commands.txt</c>: the commands that create its data, and those that are drawn at random.</summary>
internal sealed record CommandGroup(string Name, List<ArgumentTemplate> Setup, List<ArgumentTemplate> Commands)
{
    /// <param name="onCommand">Receives the line of each command that is drawn.</param>
    public static List<CommandGroup> ReadAll(Action<string>? onCommand = null)
    {
        var groups = new List<CommandGroup>();
        using var reader = new StreamReader(typeof(CommandGroup).Assembly.GetManifestResourceStream("commands.txt")!);
        while (reader.ReadLine() is { } line)
        {
            if (line is ['@', .. var name]) groups.Add(new CommandGroup(name, [], []));
            else if (line is ['!', .. var setup]) groups[^1].Setup.Add(new ArgumentTemplate(setup));
            else if (line is [not '#', ..]) groups[^1].Commands.Add(new ArgumentTemplate(line));
            if (line is [var first, ..] && char.IsLetter(first)) onCommand?.Invoke(line);
        }

        return groups;
    }
}
