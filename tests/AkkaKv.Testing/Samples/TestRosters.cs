using AkkaKv.Core;

namespace AkkaKv.Testing;

/// <summary>Creates rosters for tests that need no addresses.</summary>
internal static class TestRosters
{
    extension(Roster)
    {
        /// <summary>Returns the roster of a configured list of servers with the ids 1 to <paramref name="count"/>.</summary>
        public static Roster Configured(int count) => Roster.Configured(Enumerable.Range(1, count).Select(static id => (id, "")));
    }
}
