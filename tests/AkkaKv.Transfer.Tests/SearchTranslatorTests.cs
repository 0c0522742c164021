using AkkaKv.Core;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer.Tests;

public sealed class SearchTranslatorTests : IDisposable
{
    private const string Create = "FT.CREATE i SCHEMA t TAG";

    private readonly StringWriter _warnings = new();

    public void Dispose() => _warnings.Dispose();

    /// <summary>Each case begins with the index i and its alias a.</summary>
    [Theory]
    [InlineData("FT._CREATEIFNX i SCHEMA t TAG; _FT._CREATEIFNX j SCHEMA n GEO", "FT.CREATE j SCHEMA n GEO")]
    [InlineData("FT._CREATEIFNX i SCHEMA n GEO; FT._ALIASDELIFX a", "FT.DROPINDEX i; FT.CREATE i SCHEMA n GEO")]
    [InlineData("FLUSHDB; FT._CREATEIFNX i SCHEMA t TAG", $"FLUSHDB; {Create}")]
    [InlineData("FT._ALTERIFNX a SCHEMA ADD n GEO; _FT._ALTERIFNX i SCHEMA ADD n GEO", "FT.ALTER i SCHEMA ADD n GEO")]
    [InlineData("FT._DROPINDEXIFX a _FORCEKEEPDOCS; FT._DROPINDEXIFX i _FORCEKEEPDOCS", "FT.DROPINDEX i")]
    [InlineData("FT.DROPINDEX i DD", "FT.DROPINDEX i DD")]
    [InlineData("FT.DROP i", "FT.DROPINDEX i DD")]
    [InlineData("FT._DROPIFX i KEEPDOCS", "FT.DROPINDEX i")]
    [InlineData("FT._ALIASADDIFNX a i; FT._ALIASDELIFX a; FT._ALIASDELIFX a", "FT.ALIASUPDATE a i; FT.ALIASDEL a")]
    [InlineData("FT._ALTERIFNX i SCHEMA ADD g GEOSHAPE; FT.ALIASUPDATE b i", "FT.DROPINDEX i", "'i' was left out: GEOSHAPE is not")]
    [InlineData("FT.CREATE j TEMPORARY 9 SCHEMA n NUMERIC; FT.ALIASUPDATE a j; FT.DROPINDEX j", "FT.ALIASDEL a", "'j' was left out: TEMP")]
    [InlineData("FT.CREATE j TEMPORARY 9 SCHEMA n NUMERIC; FT.ALTER j SCHEMA ADD t TAG", "", "'j' was left out: TEMPORARY")]
    [InlineData("FT.CREATE j LANGUAGE chinese SCHEMA t TEXT", "", "'chinese' is not supported")]
    [InlineData("FT.CREATE j ON JSON SCHEMA $[?(@=~'a{3000}')] TAG $[?(@=~'b{3000}')] TAG", "", "paths of the index are too large")]
    [InlineData("FT.SYNUPDATE i 1 a b", "", "'i' is imported without its synonyms")]
    [InlineData("_FT.DICTADD words a", "", "dictionaries")]
    public void Propagated_commands_become_ones_that_the_target_accepts(string commands, string expected, string warning = "")
    {
        Assert.Equal($"{Create}; FT.ALIASUPDATE a i; {expected}".TrimEnd(' ', ';'), Translate($"{Create}; FT.ALIASADD a i; {commands}"));
        Assert.Contains(warning, _warnings.ToString(), StringComparison.Ordinal);
        Assert.Equal(warning == "", _warnings.ToString() == "");
    }

    [Fact]
    public void Target_without_indexes_gets_only_the_data()
    {
        Assert.Equal("HSET k t v", Translate($"{Create}; FT.ALIASADD a i; HSET k t v; FT.DROPINDEX i", targetProblem: "it is too old"));
        Assert.Contains("Index 'i' was left out: it is too old.", _warnings.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_index_that_is_left_out_is_named_however_many_warnings_precede_it()
    {
        var numbers = Enumerable.Range(0, 100);

        Translate(string.Join("; ", numbers.Select(static i => $"XCFGSET s{i}; FT.CREATE i{i} TEMPORARY 9 SCHEMA t TAG")));

        Assert.All(numbers, i => Assert.Contains($"'i{i}' was left out", _warnings.ToString(), StringComparison.Ordinal));
        Assert.DoesNotContain("'s99'", _warnings.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FT.CREATE j TEMPORARY 9 SCHEMA n NUMERIC; FT.DROPINDEX j DD", "deletes the documents of index 'j'")]
    [InlineData("FT.ALIASADD a", "wrong number of arguments")]
    public void Change_with_an_unknown_effect_fails_the_import(string commands, string message) =>
        Assert.Contains(message, Assert.Throws<IOException>(() => Translate(commands)).Message, StringComparison.Ordinal);

    private string Translate(string commands, string? targetProblem = null)
    {
        var warnings = new ImportWarnings(_warnings);
        var translator = new CommandTranslator(warnings, new SearchTranslator(warnings, targetProblem, Features.Current));
        var changes = commands.Split("; ").Select(static command => new SourceChange(0, Arg.Command(command.Split(' ')))).ToList();
        Assert.All(changes, static change => Assert.Null(CommandTranslator.FindProblem(change)));
        return string.Join("; ", changes.SelectMany(translator.Translate).Select(static one => string.Join(' ', one.Select(Arg.Text))));
    }
}
