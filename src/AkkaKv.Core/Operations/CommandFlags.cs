namespace AkkaKv.Core.Operations;

/// <summary>What a command does and when it may be sent; most of it is what COMMAND says, in Redis's words.</summary>
[Flags]
public enum CommandFlags
{
    None = 0,

    /// <summary>It may change the data, so it goes through the log.</summary>
    Write = 1 << 0,

    /// <summary>It looks at the data and changes none.</summary>
    ReadOnly = 1 << 1,
    DenyOutOfMemory = 1 << 2,
    Admin = 1 << 3,
    PubSub = 1 << 4,
    NoScript = 1 << 5,
    Loading = 1 << 6,
    Stale = 1 << 7,
    Fast = 1 << 8,
    NoAuth = 1 << 9,

    /// <summary>The client says how many keys there are.</summary>
    MovableKeys = 1 << 10,

    /// <summary>Only servers may say it, outside any session; it is harmless when repeated.</summary>
    Internal = 1 << 11,

    /// <summary>
    /// It can make a value larger than any of its arguments. What the origin allows travels with it, so that replicas with different
    /// settings reach the same result.
    /// </summary>
    Grows = 1 << 12,

    /// <summary>Its reply depends on the clock or on chance.</summary>
    Varies = 1 << 13,

    /// <summary>It looks at every key: over a capture, beside the threads that serve others.</summary>
    Walks = 1 << 14,

    /// <summary>It may take long however short the request: others are served meanwhile.</summary>
    TakesLong = 1 << 15,

    /// <summary>It looks at no more than some bytes of a value, however long that is: it never takes long.</summary>
    Glances = 1 << 18,

    /// <summary>It answers whole strings: long ones are sent from where they lie, so it takes no longer for them.</summary>
    PassesOn = 1 << 22,

    /// <summary>Clients of RESP2 may send it while they are subscribed.</summary>
    WhileSubscribed = 1 << 16,

    /// <summary>It only says in plain words what to do instead, so no list of commands names it.</summary>
    NotOffered = 1 << 17,

    /// <summary>Not inside a transaction.</summary>
    NoMulti = 1 << 21,

    /// <summary>Servers write it in the place of what a client said in its own way; no client can say it.</summary>
    Composed = 1 << 19,

    /// <summary>Inside a transaction it is carried out at once, and not queued.</summary>
    AtOnce = 1 << 20,

    /// <summary>A client may wait for what it finds, see <see cref="IAwaiting"/>.</summary>
    Blocking = 1 << 23,

    /// <summary>It runs a script.</summary>
    Script = 1 << 24,

    /// <summary>The command acts on the staging area (rule R26), which transactions cannot roll back.</summary>
    Staging = 1 << 25,

    /// <summary>It tells nothing of what its keys hold but how much: who may not read them may say it.</summary>
    Blind = 1 << 28,

    /// <summary>It writes without telling what was there.</summary>
    WriteOnly = Write | Blind,

    /// <summary>It says how much there is, and nothing more.</summary>
    Measures = Glances | Blind,

    /// <summary>Most users need not be allowed to say it: category @dangerous.</summary>
    Dangerous = 1 << 29,

    /// <summary>It changes who may do what.</summary>
    ChangesUsers = 1 << 30,
}
