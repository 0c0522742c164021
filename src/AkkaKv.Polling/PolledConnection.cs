namespace AkkaKv.Polling;

/// <summary>
/// What carries the bytes of a member of a loop. None of its methods waits, and all are for the loop's thread. What it is ready for the
/// member is told by <see cref="LoopMember.OnReady"/>, again and again until that is used up.
/// </summary>
public abstract class PolledConnection : IDisposable
{
    /// <summary>What the member waits for; bits of <see cref="NativeSocket"/>. Readable from any thread.</summary>
    public int Interest { get; protected set; }

    /// <summary>What is sent may wait a moment from now on, so that the last of it and the end of the connection arrive as one.</summary>
    public bool IsCorked { get; set; }

    /// <summary>The number by which the operating system knows it.</summary>
    public abstract int Descriptor { get; }

    /// <summary>Takes what has arrived.</summary>
    /// <returns>
    /// How many bytes, 0 at the end of the stream, <see cref="NativeSocket.WouldBlock"/> or <see cref="NativeSocket.Broken"/>.
    /// </returns>
    public abstract int Receive(Span<byte> buffer);

    /// <summary>Sends as much as there is room for.</summary>
    /// <returns>How many bytes, <see cref="NativeSocket.WouldBlock"/> or <see cref="NativeSocket.Broken"/>.</returns>
    public abstract int Send(ReadOnlySpan<byte> bytes);

    /// <summary>Waits for something else.</summary>
    public abstract void SetInterest(int interest);

    /// <summary>Tells the peer that nothing more is sent.</summary>
    public abstract void ShutdownSend();

    /// <summary>Closes it. What was sent still arrives.</summary>
    public abstract void Dispose();
}
