using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Overrides of the plan that a seed draws. Each has a flag of the command line.</summary>
/// <param name="Steps">The number of events in the phase with faults.</param>
/// <param name="Servers">The number of servers.</param>
/// <param name="Founders">See <see cref="Plan.Founders"/>.</param>
/// <param name="Transfers">The number of additional clients that run transactions.</param>
/// <param name="Scripters">The number of additional clients that run Lua scripts.</param>
/// <param name="Without">Faults to disable even if the seed draws them.</param>
/// <param name="SickMinority">See <see cref="Plan.HasSickMinority"/>.</param>
/// <param name="Mutant">The bug to inject, if any.</param>
internal readonly record struct ScheduleOptions(
    int? Steps, int? Servers, int? Founders, int? Transfers, int? Scripters, Faults Without, bool SickMinority, Mutant? Mutant)
{
    /// <summary>See <see cref="Plan.UsesModuleTypes"/>.</summary>
    public bool ModuleTypes { get; init; }

    /// <summary>See <see cref="Plan.Searches"/>.</summary>
    public bool Searches { get; init; }

    /// <summary>See <see cref="Plan.HasTiering"/>.</summary>
    public bool Tiering { get; init; }

    /// <summary>See <see cref="Plan.DamagesValues"/>.</summary>
    public bool DamagedValues { get; init; }

    /// <summary>The flags that reproduce these options, each after a space.</summary>
    public string Flags =>
        Flag("steps", Steps) + Flag("servers", Servers) + Flag("transfers", Transfers) + Flag("scripters", Scripters)
        + Flag("founders", Founders) + (Without == Faults.None ? "" : $" --without {Without}") + (SickMinority ? " --sick-minority" : "")
        + (ModuleTypes ? " --module-types" : "") + (Searches ? " --search" : "") + (Tiering ? " --tiering" : "")
        + (DamagedValues ? " --damaged-values" : "");

    public Plan Apply(Plan plan) => plan with
    {
        Steps = Steps ?? plan.Steps,
        Servers = Servers ?? plan.Servers,
        Founders = Founders ?? plan.Founders,
        Faults = plan.Faults & ~Without,
        Transfers = Transfers ?? plan.Transfers,
        Scripters = Scripters ?? plan.Scripters,
        HasSickMinority = SickMinority || plan.HasSickMinority,
        UsesModuleTypes = ModuleTypes || plan.UsesModuleTypes,
        Searches = Searches || plan.Searches,
        HasTiering = Tiering || DamagedValues || plan.HasTiering,
        DamagesValues = DamagedValues || plan.DamagesValues,
    };

    private static string Flag(string name, int? value) => value is null ? "" : $" --{name} {value}";
}
