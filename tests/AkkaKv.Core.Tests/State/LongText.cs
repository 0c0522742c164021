namespace AkkaKv.Core.Tests.State;

/// <summary>Compares long or many strings. xUnit does that character by character, so it is called only to report a difference.</summary>
internal static class LongText
{
    public static void AssertEqual(string expected, string actual)
    {
        if (expected != actual) Assert.Equal(expected, actual);
    }

    public static void AssertEqual(IEnumerable<string> expected, IEnumerable<string> actual)
    {
        var (left, right) = (expected.ToArray(), actual.ToArray());
        if (!left.SequenceEqual(right)) Assert.Equal(left, right);
    }
}
