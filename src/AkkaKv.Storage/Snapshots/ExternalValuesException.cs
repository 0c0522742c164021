namespace AkkaKv.Storage.Snapshots;

/// <summary>A snapshot is not sent, because it lacks values of which the receiver may have the last copy (rule R38).</summary>
internal sealed class ExternalValuesException() : Exception("the snapshot has external values");
