namespace AkkaKv.Simulation.World;

/// <summary>The queued messages and the timer of a server's replica or leader.</summary>
internal sealed class Mailbox
{
    private readonly Queue<Action> _waiting = new();

    /// <summary>Whether an event that drains this mailbox is scheduled.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>Whether the next event includes a tick.</summary>
    public bool TickDue { get; set; } = true;

    /// <summary>The true time of the earliest scheduled wake-up.</summary>
    public long WakeAt { get; set; } = long.MaxValue;

    public void Post(Action action) => _waiting.Enqueue(action);

    /// <summary>Runs all queued actions.</summary>
    public void Drain()
    {
        while (_waiting.TryDequeue(out var action)) action();
    }
}
