namespace AkkaKv.Simulation.Checks;

/// <summary>Thrown when a checker of the simulation finds that a guarantee of the product was violated.</summary>
public sealed class SafetyViolationException : Exception
{
    public SafetyViolationException()
    {
    }

    /// <param name="message">The violated guarantee and what was observed.</param>
    public SafetyViolationException(string message)
        : base(message)
    {
    }

    public SafetyViolationException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
