namespace AkkaKv.Simulation.Model;

/// <summary>
/// Checks that changing the voters violates no invariant within small bounds, and that the search finds a violation in each mutant. Use
/// <see cref="ModelCommand"/> for larger bounds.
/// </summary>
public class RosterModelTests(Xunit.Abstractions.ITestOutputHelper output)
{
    /// <summary>
    /// For each mutant: the server of each epoch, the new voters, the number of epochs that commit in turn, and the violation.
    /// </summary>
    public static TheoryData<string, string, string, int, string> MutantBounds => new()
    {
        { nameof(RosterMutant.OldVotersCommit), "00010", "013", 2, RosterModel.EntryLost },
        { nameof(RosterMutant.NewVotersCommit), "001", "03", 1, RosterModel.EntryLost },
        { nameof(RosterMutant.OldVotersPromise), "0001", "03", 2, RosterModel.EntryLost },
        { nameof(RosterMutant.NewVotersPromise), "0010", "03", 1, RosterModel.EntryLost },
        { nameof(RosterMutant.LearnersCommit), "001", "03", 1, RosterModel.EntryLost },
        { nameof(RosterMutant.LearnersPromise), "001", "03", 1, RosterModel.EntryLost },
        { nameof(RosterMutant.LearnersConfirmLeases), "01", "03", 1, RosterModel.HolderBehind },
        { nameof(RosterMutant.LearnersConfirmReads), "01", "03", 1, RosterModel.StaleReadIndex },
        { nameof(RosterMutant.OwnRoster), "0002", "03", 2, RosterModel.EntryLost },
        { nameof(RosterMutant.ChangeOnUncommitted), "0001", "03", 1, RosterModel.EntryLost },
        { nameof(RosterMutant.StalePlan), "011101", "1,02", 5, RosterModel.EntryLost },
        { nameof(RosterMutant.NoJointRoster), "001", "03", 1, RosterModel.EntryLost },
        { nameof(RosterMutant.LeasesForLeaving), "0000", "03", 2, RosterModel.HolderBehind },
        { nameof(RosterMutant.LeasesForLearners), "00", "03", 1, RosterModel.HolderBehind },
        { nameof(RosterMutant.WaitForNewVotersOnly), "00", "03", 1, RosterModel.HolderBehind },
        { nameof(RosterMutant.OwnLeasesAfterRival), "010", "03", 1, RosterModel.HolderBehind },
        { nameof(RosterMutant.OwnLeasesAfterUncommitted), "011", "03", 1, RosterModel.HolderBehind },
    };

    /// <param name="targets">The sets of new voters; null for all.</param>
    [HeavyTheory]
    [InlineData(3, "012", null)]
    [InlineData(3, "0123", null)]
    [InlineData(4, "0", null)]
    [InlineData(4, "012", "013")]
    [InlineData(4, "012", "03")]
    public void Changing_the_voters_breaks_no_invariant_whichever_voter_leads(int epochs, string voters, string? targets)
    {
        var result = Search(new RosterBounds { Epochs = epochs, FirstVoters = voters, Targets = targets });

        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
    }

    [HeavyTheory]
    [MemberData(nameof(MutantBounds))]
    public void Mutant_has_a_violation_within_bounds_in_which_the_protocol_has_none(
        string mutant, string owners, string targets, int settled, string violation)
    {
        var bounds = new RosterBounds
        {
            Epochs = owners.Length,
            Owners = [.. owners.Select(static owner => owner - '0')],
            Targets = targets,
            Settled = settled,
        };

        Assert.Null(Search(bounds).Violation);
        Assert.Equal(violation, Search(bounds with { Mutant = Enum.Parse<RosterMutant>(mutant) }).Violation);
    }

    [Fact]
    public void Every_mutant_is_tested() =>
        Assert.Equal(Enum.GetNames<RosterMutant>().Skip(1), MutantBounds.Select(static row => (string)row[0]));

    [Fact]
    public void Exit_code_reports_the_outcome_of_the_search()
    {
        Assert.Equal(0, ModelCommand.Run(["--rosters", "--epochs", "2", "--voters", "01", "--time", "600"]));
        Assert.Equal(1, ModelCommand.Run(["--rosters", "--owners", "0,0,1", "--epochs", "3", "--targets", "03", "--mutant", "12"]));
        Assert.Equal(64, ModelCommand.Run(["--rosters", "--targets", "04"]));
    }

    private SearchResult Search(RosterBounds bounds)
    {
        var result = new ExhaustiveSearch(new RosterModel(bounds), SearchLimits.None).Run();
        output.WriteLine(result.ToString());
        return result;
    }
}
