namespace AkkaKv.Testing;

/// <summary>Starts servers with a wrong wall clock, by preloading the library of the package faketime.</summary>
internal static class WrongClock
{
    /// <summary>Takes effect at the next start. Skips the test if the library is missing.</summary>
    /// <param name="offset">In faketime's syntax, such as <c>+1d</c>.</param>
    public static void Set(ServerUnderTest server, string offset)
    {
        Prerequisite.RequireLinux("LD_PRELOAD");
        var library = Directory.GetDirectories("/usr/lib").Select(static folder => $"{folder}/faketime/libfaketimeMT.so.1")
            .FirstOrDefault(File.Exists);
        Prerequisite.Require(library is null ? "it needs the package faketime" : null);
        server.Environment["LD_PRELOAD"] = library!;
        server.Environment["FAKETIME"] = offset;

        // Otherwise the library lets timed waits return at once, and the server spins.
        server.Environment["FAKETIME_DONT_FAKE_MONOTONIC"] = "1";
        server.Environment["FAKETIME_FORCE_MONOTONIC_FIX"] = "0";
    }

    public static void Correct(ServerUnderTest server) => server.Environment.Remove("LD_PRELOAD");
}
