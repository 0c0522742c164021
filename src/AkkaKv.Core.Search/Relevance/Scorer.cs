using AkkaKv.Lua;

namespace AkkaKv.Core.Search;

/// <summary>The values of SCORER. A keyword has a point before the name of a variant.</summary>
internal enum ScorerKind
{
    Bm25Std,
    Bm25StdNorm,
    Bm25StdTanh,
    Bm25,
    TfIdf,
    TfIdfDocNorm,
    DisMax,
    DocScore,
}

/// <summary>The formulas by which a word adds to a score. All counts of words are multiplied by their fields' weights.</summary>
/// <param name="documents">The number of documents in the index.</param>
/// <param name="averageLength">Their average number of words.</param>
internal readonly struct Scorer(ScorerKind kind, long documents, double averageLength)
{
    /// <summary>The usual parameters of Okapi BM25: how soon repetitions stop counting, and how much the length does.</summary>
    private const double K1 = 1.2;
    private const double B = 0.75;

    private bool IsStandard => kind is ScorerKind.Bm25Std or ScorerKind.Bm25StdNorm or ScorerKind.Bm25StdTanh;

    /// <summary>Returns the inverse document frequency of a word that some documents have.</summary>
    public double RarityOf(long having) => IsStandard
        ? PreciseMath.Log(1 + ((documents - having + 0.5) / (having + 0.5)))
        : kind == ScorerKind.DisMax ? 1 : PreciseMath.Log(1 + ((double)documents / having)) / PreciseMath.Log(2);

    /// <summary>Returns the figure of a document that <see cref="Of"/> needs.</summary>
    /// <param name="length">The number of its words.</param>
    /// <param name="most">How often its most frequent word occurs.</param>
    public double NormOf(double length, double most) => kind switch
    {
        ScorerKind.TfIdf => most,
        ScorerKind.TfIdfDocNorm => length,
        ScorerKind.DisMax => 1,

        // Redis's former formula ignores the document's own length, and has its constant in single precision.
        ScorerKind.Bm25 => (float)K1 * (0.5 + (0.5 * averageLength)),
        _ => K1 * (1 - B + (B * length / averageLength)),
    };

    /// <summary>Returns what a word of rarity 1 adds, if a document has it this often.</summary>
    public double Of(double frequency, double norm) =>
        IsStandard ? frequency * (K1 + 1) / (frequency + norm)
        : kind == ScorerKind.Bm25 ? frequency / (frequency + norm)
        : frequency / norm;
}
