using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Resolves the substitutions that Akka.NET's parser lacks: environment variables, and the optional form <c>${?name}</c>. A name that the
/// file defines is left to that parser, and takes precedence over a variable.
/// </summary>
internal sealed partial class HoconSubstitutions(
    List<HoconAssignment> assignments, SettingVariables variables, ConfigurationWarnings warnings)
{
    /// <exception cref="ConfigurationProblemException">A required name is undefined, or depends on itself.</exception>
    public void Resolve()
    {
        foreach (var assignment in assignments)
        {
            foreach (var token in assignment.Substitutions)
                token.Text = Resolve(assignment, token);

            // As HOCON specifies, an assignment of only unset optional names leaves the previous value in place.
            if (assignment.Parts.Count > 0 && assignment.Parts.TrueForAll(static part => part.IsTrivia || part.Text.Length == 0)
                && !assignment.Tokens.Exists(static token => token.Kind is HoconTokenKind.ObjectStart or HoconTokenKind.ListStart))
            {
                assignment.Tokens.ForEach(static token => token.Text = "");
            }
        }

        foreach (var assignment in assignments)
            RejectCycle(assignment, []);
    }

    private string Resolve(HoconAssignment assignment, HoconToken token)
    {
        var form = Form().Match(token.Text);
        if (!form.Success)
            throw token.Line.Problem("invalid substitution (use ${NAME}, or ${?NAME} to keep the previous value if NAME is not set)");

        var name = form.Groups["name"].Value;
        if (assignments.Exists(other => Provides(other, name)))
            return $"${{{name}}}";
        if (variables.Get(name) is not { } value)
        {
            return form.Groups["optional"].Success
                ? ""
                : throw token.Line.Problem($"{assignment.Path}: no environment variable or setting is named {name}");
        }

        if (value.Length == 0)
            warnings.Add(assignment, $"the environment variable {name} is empty");
        else if (value.AsSpan().Trim().Length < value.Length && assignment.Parts.Count == 1)
            warnings.Add(assignment, $"the white space around the value of {name} is removed");

        // Akka.NET's parser would take an empty string and the quote after it for triple quotes.
        return value.Length == 0 && assignment.Parts.Count > 1 ? "" : HoconToken.Quote(value);
    }

    /// <summary>Akka.NET would overflow the stack when it reads a value that depends on itself.</summary>
    private void RejectCycle(HoconAssignment assignment, List<HoconAssignment> chain)
    {
        if (chain.Contains(assignment))
            throw assignment.Line.Problem($"{assignment.Path}: the value refers to itself");

        var names = assignment.Substitutions.Select(static token => Form().Match(token.Text)).Where(static form => form.Success);
        foreach (var name in names.Select(static form => form.Groups["name"].Value))
        {
            foreach (var provider in assignments.Where(other => Provides(other, name)))
                RejectCycle(provider, [.. chain, assignment]);
        }
    }

    private static bool Provides(HoconAssignment assignment, string name) =>
        HoconAssignment.IsWithin(assignment.Path, name)
        || (HoconAssignment.IsWithin(name, assignment.Path) && assignment.Substitutions.Any());

    [GeneratedRegex("""^\$\{(?<optional>\?)?(?<name>[^\s$"{}\[\]:=,#`^?!@*&\\]+)\}$""")]
    private static partial Regex Form();
}
