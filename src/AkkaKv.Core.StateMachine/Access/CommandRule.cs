using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Access;

/// <summary>One ACL command rule, such as <c>+get</c>, <c>-@write</c>, <c>+config|get</c> or <c>+select|0</c>.</summary>
public sealed class CommandRule
{
    private readonly Categories _categories;
    private readonly string? _argument;

    private CommandRule(string text, Categories categories)
    {
        (Text, Name) = (text, text[1..]);
        _categories = categories;
        if (Name.IndexOf('|', StringComparison.Ordinal) is > 0 and var bar) (Command, _argument) = (Name[..bar], Name[(bar + 1)..]);
        else Command = Name;
    }

    /// <summary>Returns the rule <c>+@all</c> or <c>-@all</c>.</summary>
    internal static CommandRule ForAll(bool isAllowed) => new(isAllowed ? "+@all" : "-@all", Categories.All);

    /// <summary>The rule in lower case.</summary>
    public string Text { get; }

    public bool IsAllowed => Text[0] == '+';

    public bool AppliesToAll => _categories == Categories.All;

    /// <summary>The categories that the rule names; none if it names a command.</summary>
    internal Categories Categories => _categories;

    [Obsolete("Use AppliesToAll.")]
    public bool IsAboutAll => AppliesToAll;

    /// <summary>The subject of the rule: a command, a command with a subcommand or first argument, or a category.</summary>
    public string Name { get; }

    /// <summary>The <see cref="Name"/> without the subcommand or first argument.</summary>
    public string Command { get; }

    /// <summary>Parses a rule. Returns null if it is malformed. It does not check that the command exists.</summary>
    internal static CommandRule? Parse(string text)
    {
        text = text.ToLowerInvariant();
        if (text.Length < 2) return null;
        if (text[1] != '@') return text.Count('|') > 1 ? null : new(text, Categories.None);
        return Enum.TryParse<Categories>(text[2..], ignoreCase: true, out var categories) && char.IsAsciiLetter(text[2])
            && categories != Categories.None ? new(text, categories) : null;
    }

    /// <summary>Returns true if a later rule overrides this one completely.</summary>
    public bool IsReplacedBy(CommandRule later) =>
        later.AppliesToAll || Name == later.Name || (_argument is not null && Command == later.Name);

    /// <summary>Returns true if the rule applies to a request.</summary>
    internal bool Matches(CommandSpec command, RequestArguments arguments)
    {
        if (_categories != Categories.None) return (command.Categories & _categories) != 0;
        if (_argument is null) return command.Name == Command || command.Parent == Command;
        if (command.Name.Length == Text.Length - 1 && Text.EndsWith(command.Name, StringComparison.Ordinal)) return true;
        return command.Name == Command && arguments.Count > 1 && Ascii.EqualsIgnoreCase(arguments[1], _argument);
    }
}
