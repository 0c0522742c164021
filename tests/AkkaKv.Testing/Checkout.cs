namespace AkkaKv.Testing;

/// <summary>The working tree. It is found from the tests' directory, because a deterministic build records no real source paths.</summary>
internal static class Checkout
{
    public static string Root { get; } = FindRoot(AppContext.BaseDirectory);

    private static string FindRoot(string folder) => File.Exists(Path.Combine(folder, "AkkaKv.sln"))
        ? folder
        : FindRoot(Path.GetDirectoryName(folder) ?? throw new InvalidOperationException("The tests are not below AkkaKv.sln."));
}
