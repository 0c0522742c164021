namespace AkkaKv.Gateway.Connections;

/// <summary>The phases of a <see cref="ClientConnection"/>. Most name the event that it waits for.</summary>
internal enum ConnectionPhase : byte
{
    /// <summary>Waits for <see cref="ClientConnection.Begin"/>.</summary>
    New,

    /// <summary>Executes commands.</summary>
    Running,

    /// <summary>Waits for input.</summary>
    Receiving,

    /// <summary>Has input, and waits for the <see cref="ConnectionBatch"/> to execute it.</summary>
    BatchedForInput,

    /// <summary>Has replies, and waits for the <see cref="ConnectionBatch"/> to send them.</summary>
    BatchedForOutput,

    /// <summary>Waits for the socket to accept the rest of the replies, and reads ahead if the client sends instead of reading.</summary>
    Sending,

    /// <summary>Waits for the replica or for a permit.</summary>
    Suspended,

    /// <summary>Waits for slow work on the thread pool.</summary>
    OnThreadPool,

    /// <summary>Waits as <see cref="Sessions.ProcessorWaits.Current"/> describes, and rechecks when woken or on a timer.</summary>
    Waiting,

    /// <summary>Has yielded to other clients, and waits for its next time slice.</summary>
    Yielded,

    /// <summary>Has shut down its side of the connection, and waits for the client to disconnect, and to read what is unsent.</summary>
    Lingering,

    Ended,
}
