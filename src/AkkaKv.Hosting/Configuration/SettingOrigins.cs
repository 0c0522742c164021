namespace AkkaKv.Hosting.Configuration;

/// <summary>Finds the variable or the line that a setting comes from, so that errors and warnings can name it.</summary>
/// <param name="name">The name of the main file.</param>
/// <param name="document">That file and its includes.</param>
/// <param name="variables">The environment variables.</param>
/// <param name="warnings">Receives the warnings.</param>
internal sealed class SettingOrigins(string name, HoconDocument document, SettingVariables variables, ConfigurationWarnings warnings)
{
    public SettingVariables Variables => variables;

    public void Warn(string path, string doubt) =>
        warnings.Add(variables.NameOf(path) ?? document.LineOf(path)?.ToString() ?? name, $"{path}: {doubt}");

    /// <summary>Returns an error that starts with the variable or the file, and ends with the warnings, which often explain it.</summary>
    public ConfigurationProblemException Locate(ConfigurationProblemException problem)
    {
        var origin = problem.Key is { } path ? variables.NameOf(path) ?? document.LineOf(path)?.File : null;
        return new(string.Join("\nwarning: ", [$"{origin ?? name}: {problem.Message}", .. warnings.All]), problem);
    }
}
