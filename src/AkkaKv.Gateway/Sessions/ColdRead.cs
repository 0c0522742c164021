using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The cold values of one client's current read (rule R38). An attempt that lacks any is discarded, and the read starts over when they have
/// been loaded, unless they are too many for that. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class ColdRead(CommandContext context, ReadMemory memory)
{
    private LoadedValues? _values;

    /// <summary>Null if no value can be cold.</summary>
    public LoadedValues? Values => _values ??= context.View.State.Residency is { } residency ? new LoadedValues(residency.Values) : null;

    /// <summary>True once the read is to pin stubs instead of values, see <see cref="DeferredValues"/>.</summary>
    public bool IsDeferred { get; private set; }

    public LoadedValues? ValuesToPin => IsDeferred ? null : Values;

    /// <inheritdoc cref="LoadedValues.IsIncomplete"/>
    public bool IsIncomplete => _values is { IsIncomplete: true };

    /// <inheritdoc cref="LoadedValues.Bytes"/>
    public long Bytes => _values?.Bytes ?? 0;

    /// <summary>The part of <see cref="Bytes"/> that takes memory, because <see cref="Load"/> has been called for it.</summary>
    public long LoadedBytes { get; private set; }

    /// <inheritdoc cref="LoadedValues.Pending"/>
    public int Pending => _values?.Pending ?? 0;

    /// <summary>The reply of a read whose value cannot be loaded; otherwise null.</summary>
    public string? Error => _values?.Failure?.Error;

    public Item? Find(ColdItem item) => (_values ??= new LoadedValues(item.Address.File.Store)).Find(item, ItemAccess.Open);

    public ReserveOutcome Reserve() => memory.ReserveForValues(Bytes);

    /// <summary>Loads the missing values, and then wakes the client.</summary>
    public void Load()
    {
        LoadedBytes = Bytes;
        _values!.Load(isForLog: false, context.Client.Wake);
    }

    public void Defer()
    {
        Release();
        memory.ForgetValues();
        IsDeferred = true;
    }

    public void EndCommand()
    {
        Release();
        IsDeferred = false;
    }

    /// <summary>Lets go of the values, at the end of the command or before a wait of unknown length.</summary>
    public void Release()
    {
        if (_values is not { Bytes: > 0 })
            return;
        _values.Cancel();
        (_values, LoadedBytes) = (null, 0);
    }
}
