// MSBuild compiles this file against .NET Standard 2.0, when Notices.targets runs.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.Build.Framework;

/// <summary>Writes the licences and notices of the packages that some files come from. Fails if a package's licence is unknown.</summary>
public sealed class WriteNotices : Microsoft.Build.Utilities.Task
{
    private static readonly Regex LegalName = new Regex("licen[cs]e|notice|copying", RegexOptions.IgnoreCase);

    [Required]
    public ITaskItem[] Files { get; set; }

    public ITaskItem[] KnownLicences { get; set; }

    public ITaskItem[] ReviewedPackages { get; set; }

    public string OwnLicence { get; set; }

    public string SdkDirectory { get; set; }

    public string OutputFile { get; set; }

    public override bool Execute()
    {
        var components = Files.Select(file => Path.GetDirectoryName(file.ItemSpec)).Distinct().Select(FindPackage).Distinct()
            .Select(nuspec => nuspec is null ? ReadSdk() : ReadPackage(nuspec))
            .OrderBy(component => component.Name, StringComparer.OrdinalIgnoreCase).ToList();
        var sources = components.SelectMany(component => component.Texts).Distinct().Prepend(Read(OwnLicence)).ToList();
        foreach (var group in components.Where(component => component.Licence != null).GroupBy(component => component.Licence))
            AddStandardText(group.Key, group.ToList(), sources);
        if (Log.HasLoggedErrors)
            return false;

        var texts = components.SelectMany(component => component.Texts).Distinct().ToList();
        var output = new StringBuilder($"AkkaKv\n\n{Read(OwnLicence)}\n\n");
        output.Append("It includes the following software. The numbers refer to the licences and notices after the list.\n");
        foreach (var component in components)
        {
            var numbers = string.Concat(component.Texts.Distinct().Select(text => $" [{texts.IndexOf(text) + 1}]"));
            output.Append($"\n{component.Name}\n    {component.Owner}\n    {component.Licence ?? "Its own licence"}{numbers}\n");
        }

        for (var i = 0; i < texts.Count; i++)
            output.Append($"\n{new string('=', 40)} [{i + 1}] {new string('=', 40)}\n\n{texts[i]}\n");
        File.WriteAllText(OutputFile, output.ToString());
        return true;
    }

    /// <summary>Returns the nuspec of the restored package around a directory; null for a pack that was installed with the SDK.</summary>
    private string FindPackage(string directory) => directory is null || SdkDirectory.StartsWith(directory, StringComparison.Ordinal)
        ? null
        : Directory.GetFiles(directory, "*.nuspec").FirstOrDefault() ?? FindPackage(Path.GetDirectoryName(directory));

    private static string Read(string file) => File.ReadAllText(file).Replace("\r\n", "\n").Trim('\n');

    private static IEnumerable<string> ReadLegalFiles(string directory, SearchOption depth) =>
        from file in Directory.GetFiles(directory, "*", depth).OrderBy(name => name, StringComparer.Ordinal)
        where LegalName.IsMatch(Path.GetFileName(file)) && Path.GetExtension(file).ToLowerInvariant() is "" or ".txt" or ".md"
        select Read(file);

    private Component ReadSdk() => new Component(
        ".NET", "Copyright (c) .NET Foundation and Contributors", "MIT", ReadLegalFiles(SdkDirectory, SearchOption.TopDirectoryOnly));

    private Component ReadPackage(string nuspec)
    {
        var directory = Path.GetDirectoryName(nuspec);
        var metadata = XDocument.Load(nuspec).Root.Elements().First().Elements().ToLookup(element => element.Name.LocalName);
        string Field(string name) => metadata[name].FirstOrDefault()?.Value.Trim();

        var (id, version) = (Field("id"), Field("version"));
        var owner = Field("copyright") is { } copyright ? $"{copyright} (by {Field("authors")})" : $"By {Field("authors")}";
        var texts = ReadLegalFiles(directory, SearchOption.AllDirectories);
        if ((string)metadata["license"].FirstOrDefault()?.Attribute("type") == "file")
            return new Component($"{id} {version}", owner, null, texts.Prepend(Read(Path.Combine(directory, Field("license")))));

        var reviewed = ReviewedPackages?.FirstOrDefault(package => package.ItemSpec == $"{id}/{version}")?.GetMetadata("Licence");
        return new Component($"{id} {version}", owner, Field("license") ?? reviewed ?? Field("licenseUrl") ?? "none", texts);
    }

    private void AddStandardText(string licence, List<Component> components, List<string> sources)
    {
        var names = string.Join(", ", components.Select(component => component.Name));
        if (KnownLicences.FirstOrDefault(item => item.ItemSpec == licence) is not { } known)
        {
            Log.LogError($"The licence of {names} is unknown: {licence}. Read it, and add it to src/Notices/Notices.targets.");
            return;
        }

        if (known.GetMetadata("First") == "")
            return;
        var (first, last) = (Regex.Escape(known.GetMetadata("First")), Regex.Escape(known.GetMetadata("Last")));
        var passages = new Regex($"{first}.*?{last}", RegexOptions.Singleline);
        var text = sources.SelectMany(source => passages.Matches(source).Cast<Match>()).Select(match => match.Value)
            .Where(passage => passage.Contains(known.GetMetadata("Mark"))).OrderBy(passage => passage.Length).FirstOrDefault();
        if (text is null)
            Log.LogError($"No restored package has the text of {licence}, which {names} requires. See src/Notices/Notices.targets.");
        else
            components.ForEach(component => component.Texts.Insert(0, $"{licence}\n\n{text}"));
    }

    private sealed class Component(string name, string owner, string licence, IEnumerable<string> texts)
    {
        public string Name => name;

        public string Owner => owner;

        /// <summary>The SPDX identifier, or else what the package has instead; null if one of the texts is the licence.</summary>
        public string Licence => licence;

        public List<string> Texts { get; } = texts.ToList();
    }
}
