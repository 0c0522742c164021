using AkkaKv.Core;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Hosting;

/// <summary>The reply to <c>MEMBER ROSTER</c>.</summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Roster">The committed roster; null while the cluster has the servers with which it was configured.</param>
/// <param name="Settings">See <see cref="SharedSettings"/>.</param>
internal sealed record FetchedRoster(ClusterId Cluster, Roster? Roster, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>The ids of the members that are known to be running with their data. An older release names none.</summary>
    public IReadOnlyList<string> Running { get; init; } = [];

    /// <exception cref="IOException">The reply has another form.</exception>
    public static FetchedRoster Parse(RespValue reply)
    {
        var fields = reply.ToFields();
        if (fields.Remove("cluster", out var id) && Guid.TryParse(id, out var cluster) && fields.Remove("roster", out var text))
        {
            var bytes = new byte[text.Length];
            var roster = Convert.TryFromBase64String(text, bytes, out var length) ? RosterCodec.Decode(bytes.AsSpan(0, length)) : null;
            var running = fields.Remove("running", out var ids) ? ids.Split(',') : [];
            if (roster is not null || text.Length == 0)
                return new FetchedRoster(new ClusterId(cluster), roster, fields) { Running = running };
        }

        throw new IOException("the reply to MEMBER ROSTER is not one that this version can read");
    }
}
