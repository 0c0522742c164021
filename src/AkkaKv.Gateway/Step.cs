namespace AkkaKv.Gateway;

/// <summary>What a <see cref="ClientSession"/> has to do next with its input.</summary>
internal enum Step
{
    /// <summary>The command was answered, or joined the run of writes.</summary>
    Next,

    /// <summary>Nothing more can be done with the input there is.</summary>
    Receive,

    /// <summary>The run of writes must be carried out first.</summary>
    Submit,

    /// <summary>The current command needs the replica's word on its key.</summary>
    AskKey,

    /// <summary>The current command needs the replica's word on the whole map.</summary>
    AskStore,

    /// <summary>The current command may take long.</summary>
    GoAway,

    /// <summary>Others have their turn before the current command goes on.</summary>
    Again,

    /// <summary>The current command is long, and is about to be copied.</summary>
    MakeRoom,

    /// <summary>The current command waits for other servers.</summary>
    Wait,

    /// <summary>Enough replies have gathered, and others wait for their turn.</summary>
    Send,

    /// <summary>The connection ends.</summary>
    Close,
}
