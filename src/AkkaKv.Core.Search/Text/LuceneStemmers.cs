using System.Reflection;
using System.Text;
using System.Text.Unicode;
using AkkaKv.Resp;
using Lucene.Net.Analysis.El;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace AkkaKv.Core.Search;

/// <summary>
/// The stemmers for languages other than English. Queries in the log depend on their results, so those must never change (see
/// <see cref="TextRules"/>). A Snowball program has state and is small, so each word gets its own.
/// </summary>
internal static class LuceneStemmers
{
    private const string PinnedVersion = "4.8.0-beta00018";

    private static readonly Dictionary<string, Utf16Stemmer> ByLanguage = new()
    {
        ["armenian"] = new(static word => Run(new ArmenianStemmer(), word)),
        ["basque"] = new(static word => Run(new BasqueStemmer(), word)),
        ["catalan"] = new(static word => Run(new CatalanStemmer(), word)),
        ["danish"] = new(static word => Run(new DanishStemmer(), word)),
        ["dutch"] = new(static word => Run(new DutchStemmer(), word)),
        ["finnish"] = new(static word => Run(new FinnishStemmer(), word)),
        ["french"] = new(static word => Run(new FrenchStemmer(), word)),
        ["german"] = new(StemGerman),
        ["greek"] = new(StemGreek),
        ["hungarian"] = new(StemHungarian),
        ["irish"] = new(static word => Run(new IrishStemmer(), word)),
        ["italian"] = new(static word => Run(new ItalianStemmer(), word)),
        ["norwegian"] = new(static word => Run(new NorwegianStemmer(), word)),
        ["portuguese"] = new(static word => Run(new PortugueseStemmer(), word)),
        ["romanian"] = new(static word => Run(new RomanianStemmer(), Replace(word, "șț", "şţ"))), // The library has the old spelling.
        ["russian"] = new(static word => Run(new RussianStemmer(), word.Replace('ё', 'е'))),
        ["spanish"] = new(static word => Run(new SpanishStemmer(), word)),
        ["swedish"] = new(static word => Run(new SwedishStemmer(), word)),
        ["turkish"] = new(static word => Run(new TurkishStemmer(), word)),
    };

    public static Stemmer? Find(string language) => ByLanguage.GetValueOrDefault(language);

    /// <summary>An application can override the version that a package requires. Returns the problem if it has; otherwise null.</summary>
    public static string? FindVersionProblem()
    {
        var description = typeof(SnowballProgram).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>();
        var version = description?.InformationalVersion.Split(' ', '+')[0];
        return version == PinnedVersion
            ? null
            : $"The application has Lucene.Net.Analysis.Common {version}. Use {PinnedVersion}, because all servers must stem words alike.";
    }

    private static string Run(SnowballProgram program, string word)
    {
        program.SetCurrent(word);
        program.Stem();
        return program.Current;
    }

    /// <summary>The library lacks Snowball's later rule for plurals such as "Ergebnisse".</summary>
    private static string StemGerman(string word)
    {
        var stem = Run(new GermanStemmer(), word);
        return stem.Length < word.Length && stem.EndsWith("niss", StringComparison.Ordinal) ? stem[..^1] : stem;
    }

    /// <summary>The library has two letters of Latin-2 at their code points in Latin-1.</summary>
    private static string StemHungarian(string word) => Replace(Run(new HungarianStemmer(), Replace(word, "őű", "õû")), "õû", "őű");

    /// <summary>The library expects letters without accents, and one form of sigma.</summary>
    private static string StemGreek(string word)
    {
        var letters = new char[2 * word.Length];
        Replace(word, "άέήίϊΐόύϋΰώς", "αεηιιιουυυωσ").CopyTo(letters);
        var stem = new string(letters, 0, new GreekStemmer().Stem(letters, word.Length));

        // The library would give "θέματα" a longer stem than "θέμα".
        return stem.EndsWith("μα", StringComparison.Ordinal) ? stem[..^1] : stem;
    }

    private static string Replace(string word, string letters, string replacements)
    {
        for (var i = 0; i < letters.Length; i++) word = word.Replace(letters[i], replacements[i]);
        return word;
    }

    private sealed class Utf16Stemmer(Func<string, string> stem) : Stemmer
    {
        public override int ExtraCost => 200;

        public override ReadOnlySpan<byte> StemOf(ReadOnlySpan<byte> term, Span<byte> buffer)
        {
            // Some stemmers shorten a doubled digit like a doubled consonant, so that 100 would find 10.
            if (term.Length is 0 or > WordBytesMax || char.IsAsciiDigit((char)term[^1]) || !Utf8.IsValid(term)) return term;
            var fits = Encoding.UTF8.TryGetBytes(StemOf(BoundedText.Utf8(term, WordBytesMax)), buffer, out var length);
            return fits && length > 0 ? buffer[..length] : term;
        }

        /// <summary>No word is known to make the library fail, but one in a stored document would end every server at each start.</summary>
        private string StemOf(string word)
        {
            try
            {
                return stem(word);
            }
            catch (Exception failure) when (failure is IndexOutOfRangeException or ArgumentException)
            {
                return word;
            }
        }
    }
}
