namespace AkkaKv.Core;

/// <summary>
/// The part of a <see cref="HeapTable"/> that decides how entries are applied (rule R23). The smallest figures of all servers are logged,
/// so these formulas are part of the replicated state machine.
/// </summary>
/// <param name="DataBytes">The share of the data.</param>
/// <param name="CommandBytes">The memory of one command when the data has used up its share.</param>
internal readonly record struct HeapLimit(long DataBytes, long CommandBytes)
{
    /// <summary>The <see cref="LoadReserveBytes"/> raise the memory of a command to at most this size.</summary>
    private const long TieredCommandBytes = 128L << 20;

    /// <summary>The <see cref="LoadReserveBytes"/> are at most the data's share divided by this number.</summary>
    private const long LoadReserveDivisor = 8;

    /// <summary>The size beyond which nothing may grow the data. A command that begins within its share can end below it.</summary>
    public long HardBytes => DataBytes + CommandBytes;

    /// <summary>
    /// The size up to which a restore or a rebuilt index may fill a store. It is above the hard limit, because the last command may pass
    /// that a little, and the log learns the size of indexes late.
    /// </summary>
    public long CeilingBytes => HardBytes + (CommandBytes / 2);

    /// <summary>
    /// The length up to which a string can be changed in any store. A server copies it first if a reader has it, and for that moment takes
    /// the memory of the other shares too.
    /// </summary>
    public long CopiedStringBytes => 4 * CommandBytes;

    /// <summary>
    /// With tiering, the part of the data's share that values leave free. None can be dropped during an entry, which needs it to load
    /// others (rule R38).
    /// </summary>
    public long LoadReserveBytes => Math.Clamp(TieredCommandBytes - CommandBytes, 0, DataBytes / LoadReserveDivisor);

    /// <summary>The memory for the data and the command that is being applied.</summary>
    public long TotalBytes => DataBytes + (2 * CommandBytes);

    public static HeapLimit Smaller(HeapLimit one, HeapLimit other) =>
        new(Math.Min(one.DataBytes, other.DataBytes), Math.Min(one.CommandBytes, other.CommandBytes));

    /// <summary>
    /// Returns the memory that one command may use beside data of this size. The command may hold as much again as its input, such as an
    /// upload or a script's values. A quarter of <see cref="CommandBytes"/> always remains, so that data can be deleted.
    /// </summary>
    public long CommandBytesBeside(long dataBytes) => dataBytes <= DataBytes
        ? CommandBytes + ((DataBytes - dataBytes) / 4)
        : Math.Max(CommandBytes / 4, (TotalBytes - dataBytes) / 2);
}
