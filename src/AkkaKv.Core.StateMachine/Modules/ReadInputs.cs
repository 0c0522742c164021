namespace AkkaKv.Core.Modules;

// What the command engine carries from the gateway to a module's read outside the log, without looking into it.

/// <summary>What one read takes from <see cref="DerivedState"/>. It stays as it was at one instant, until it is disposed.</summary>
internal interface IDerivedView : IDisposable;

/// <summary>What one server keeps to speed up reads. A read must also work without it.</summary>
internal interface ILocalCache;

/// <summary>Takes the result of a read whose client fetches it page by page.</summary>
internal interface ICursorSink;
