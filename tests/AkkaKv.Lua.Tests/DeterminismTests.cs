using System.Security.Cryptography;
using System.Text;

namespace AkkaKv.Lua.Tests;

/// <summary>
/// Replicas run the same scripts at different times, on different machines and after different histories, and must agree.
/// </summary>
public sealed class DeterminismTests
{
    private const int Programs = 1000;

    private static readonly LuaLimits Limits = new(Steps: 100_000, Bytes: 4 << 20);

    /// <summary>
    /// The hash of these programs' results and costs was recorded on one machine and must be the same on every other. Replicas must agree
    /// on costs too, so a deliberate change needs a new hash here and has to allow for rolling upgrades.
    /// </summary>
    [Fact]
    public void Results_and_costs_are_the_same_in_every_process()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (var seed = 0UL; seed < Programs; seed++)
            hash.AppendData(Encoding.UTF8.GetBytes(Describe(Scripts.Run(RandomProgram.Of(seed), Scripts.NewMachine(), Limits))));

        Assert.Equal("4f8ad2d61c69f53d", Convert.ToHexStringLower(hash.GetHashAndReset())[..16]);
    }

    [Fact]
    public void Earlier_runs_do_not_affect_results_or_costs()
    {
        var reused = Scripts.NewMachine();
        foreach (var attack in Scripts.Lines("attacks.txt").Where((_, i) => i % 7 == 0)) Scripts.Run(attack, reused, Limits);
        for (var seed = 0UL; seed < Programs; seed += 3)
        {
            var program = RandomProgram.Of(seed);

            var expected = Describe(Scripts.Run(program, Scripts.NewMachine(), Limits));

            Assert.Equal((seed, expected), (seed, Describe(Scripts.Run(program, reused, Limits))));
        }
    }

    [Fact]
    public void Generated_programs_compile_and_mostly_succeed()
    {
        var results = Enumerable.Range(0, 300).Select(static seed => Scripts.Evaluate(RandomProgram.Of((ulong)seed))).ToList();

        Assert.InRange(results.Count(static result => result.StartsWith("true", StringComparison.Ordinal)), 250, 300);
        Assert.DoesNotContain(results, static result => result.StartsWith("syntax", StringComparison.Ordinal));
    }

    private static string Describe(LuaOutcome outcome) => $"{outcome.Status} {Scripts.TextOf(outcome)} {outcome.Steps} {outcome.Bytes}";
}
