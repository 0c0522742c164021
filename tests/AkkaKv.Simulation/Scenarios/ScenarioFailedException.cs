namespace AkkaKv.Simulation.Scenarios;

/// <summary>
/// Thrown when a scenario does not reach an expected state: the scenario is wrong, or the product's behaviour has changed.
/// </summary>
internal sealed class ScenarioFailedException(string message) : Exception(message);
