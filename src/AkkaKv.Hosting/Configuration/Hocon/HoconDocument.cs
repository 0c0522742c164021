using Akka.Configuration;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// A parsed configuration file. Akka.NET's parser builds the values, but it reports no lines and reads neither includes nor environment
/// variables. The file is therefore first split into tokens, which are checked and rewritten for that parser.
/// </summary>
internal sealed class HoconDocument
{
    private readonly List<HoconAssignment> _assignments;

    private HoconDocument(Config values, List<HoconAssignment> assignments) => (Values, _assignments) = (values, assignments);

    public Config Values { get; }

    /// <exception cref="ConfigurationProblemException">The text is not valid HOCON; the message names the file and the line.</exception>
    public static HoconDocument Parse(ConfigurationText source, SettingVariables variables, ConfigurationWarnings warnings)
    {
        var tokens = new HoconIncludes(warnings).Expand(source);
        var assignments = HoconOutline.Read(tokens);
        foreach (var assignment in assignments.Where(static assignment => assignment.IsSetting))
            ValueSpelling.Review(assignment, warnings);
        new HoconSubstitutions(assignments, variables, warnings).Resolve();
        try
        {
            return new HoconDocument(ParseTokens(tokens), assignments);
        }
        catch (Exception e)
        {
            throw new ConfigurationProblemException($"{LineOf(e.Message, tokens)}: {e.Message.Split('\n')[0].Trim()}", e);
        }
    }

    /// <summary>Returns the last line that sets a path; null if there is none.</summary>
    public ConfigurationLine? LineOf(string path) =>
        _assignments.FindLast(assignment => assignment.Path == path && assignment.Tokens[0].Text.Length > 0)?.Line;

    private static Config ParseTokens(List<HoconToken> tokens) =>
        ConfigurationFactory.ParseString($"{string.Concat(tokens.Select(static token => token.Text))}\n");

    /// <summary>
    /// Finds the line of an error by parsing ever longer prefixes. The parser accepts truncated text, so the same error first occurs once
    /// the faulty line is included.
    /// </summary>
    private static ConfigurationLine LineOf(string problem, List<HoconToken> tokens)
    {
        foreach (var (index, token) in tokens.Index().Where(static entry => entry.Item.Kind == HoconTokenKind.LineEnd))
        {
            try
            {
                ParseTokens(tokens[..index]);
            }
            catch (Exception e) when (e.Message == problem)
            {
                return token.Line;
            }
            catch (Exception)
            {
                // Truncated text can cause unrelated errors.
            }
        }

        return tokens[^1].Line;
    }
}
