using System.Collections.Immutable;
using AkkaKv.Core.Access;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>
/// Decodes the users of a snapshot below feature level 6, which are the lines of ACL LIST.
/// </summary>
/// <remarks>
/// The text cannot be applied as rules: their order matters, and a pattern in a selector may contain line breaks and parentheses. But no
/// name, pattern or rule contains a space, and the first character of a word tells its kind. So the text is split at spaces only. A user
/// begins two words before <c>on</c> or <c>off</c>, and a selector ends where the next one or the next user begins.
/// </remarks>
internal static class LegacyUserText
{
    private const string Keyword = "user";

    /// <summary>Returns null if <see cref="UserList.ToString"/> cannot have produced the text.</summary>
    public static UserList? Decode(string text)
    {
        // With a final keyword, the last word of every user ends in the same way.
        var words = (text + Keyword).Split(' ').AsSpan();
        if (words[0] != Keyword) return null;
        words = words[1..];
        var users = ImmutableArray.CreateBuilder<User>();
        while (!words.IsEmpty)
        {
            var line = words[..LengthOfUser(words)];
            words = words[line.Length..];
            if (line.Length < 3 || !line[^1].EndsWith('\n' + Keyword, StringComparison.Ordinal)) return null;
            line[^1] = line[^1][..^(1 + Keyword.Length)];
            if (ReadUser(line) is not { } user) return null;
            users.Add(user);
        }

        return UserList.Restore(users.ToImmutable()) is { } list && list.ToString() == text ? list : null;
    }

    /// <summary>Returns the number of words from one user's name to the next.</summary>
    private static int LengthOfUser(ReadOnlySpan<string> words)
    {
        for (var i = 2; i + 1 < words.Length; i++)
        {
            if (words[i + 1] is not ("on" or "off")) continue;
            var isName = i + 2 < words.Length && words[i + 2] is "on" or "off";
            return isName ? i + 1 : i;
        }

        return words.Length;
    }

    private static User? ReadUser(Span<string> words)
    {
        var name = words[0];
        var isEnabled = words[1] == "on";
        var needsNoPassword = words[2] == "nopass";
        words = words[(needsNoPassword ? 3 : 2)..];
        var passwords = ImmutableArray.CreateBuilder<string>();
        for (; words is [['#', .. var hash], ..]; words = words[1..]) passwords.Add(hash);

        var selectors = ImmutableArray.CreateBuilder<Selector>();
        while (!words.IsEmpty)
        {
            var length = 1;
            while (length < words.Length && !words[length].StartsWith('(')) length++;
            if (selectors.Count > 0)
            {
                words[0] = words[0][1..];
                if (!words[length - 1].EndsWith(')')) return null;
                words[length - 1] = words[length - 1][..^1];
            }

            if (ReadSelector(words[..length]) is not { } selector) return null;
            selectors.Add(selector);
            words = words[length..];
        }

        return User.Restore(name, isEnabled, needsNoPassword, passwords.ToImmutable(), selectors.ToImmutable());
    }

    private static Selector? ReadSelector(ReadOnlySpan<string> words)
    {
        var commands = new List<CommandRule>();
        var keys = new List<KeyPattern>();
        var channels = new List<NamePattern>();
        foreach (var word in words)
        {
            if (word is ['+' or '-', ..] && CommandRule.Parse(word) is { } command) commands.Add(command);
            else if (word is ['~' or '%', ..] && KeyPattern.Parse(word) is { } key) keys.Add(key);
            else if (word is ['&', .. var channel]) channels.Add(new NamePattern(channel));
            else if (word != "resetchannels") return null;
        }

        return Selector.Restore([.. commands], [.. keys], [.. channels]);
    }
}
