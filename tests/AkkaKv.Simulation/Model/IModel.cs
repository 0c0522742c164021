namespace AkkaKv.Simulation.Model;

/// <summary>
/// A state machine that <see cref="ExhaustiveSearch"/> can explore. All its states have the same length, a multiple of eight bytes, and
/// equivalent states have the same bytes.
/// </summary>
internal interface IModel
{
    byte[] Initial();

    /// <summary>Returns at least the steps that are enabled in a state. The result is valid until the next call.</summary>
    ReadOnlySpan<ModelStep> StepsFrom(byte[] state);

    /// <summary>Takes one of the state's steps. Returns false, and leaves the state unchanged, if the step is not enabled.</summary>
    bool TryStep(byte[] state, ModelStep step);

    /// <summary>Returns an invariant that the state violates; null if all hold.</summary>
    string? FindViolation(byte[] state);

    string Describe(byte[] state);
}
