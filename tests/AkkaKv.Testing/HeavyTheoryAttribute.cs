namespace AkkaKv.Testing;

/// <inheritdoc cref="HeavyFactAttribute"/>
internal sealed class HeavyTheoryAttribute : SkippableTheoryAttribute
{
    public HeavyTheoryAttribute() => Skip = HeavyFactAttribute.SkipReason;
}
