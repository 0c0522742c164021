namespace AkkaKv.Hosting;

/// <summary>The Akka.NET extension of an embedded server, as AkkaKv.Client sees it without a reference to AkkaKv.Hosting.</summary>
internal interface IEmbeddedStoreSource
{
    IKeyValueStore Store { get; }
}
