using System.Diagnostics;
using System.Net;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Hosting;

/// <summary>
/// Creates a cluster unless it exists (R15). Once all configured servers and their <c>join</c> addresses have answered and none has data,
/// it keeps renewing their permission to bootstrap, which therefore ends with it. The subcommand and the library share it.
/// </summary>
/// <param name="login">The servers to ask first, and how to log in. Its progress receives what is done or awaited.</param>
/// <param name="isForced">See <see cref="InitOptions.Force"/>.</param>
/// <param name="timeout">How long to wait for all servers, and for the new cluster to become ready.</param>
internal sealed class StoreInitializer(JoinOptions login, bool isForced, TimeSpan timeout)
{
    private const string JoinAdvice = "The cluster may exist at an address in join, so each must answer as an empty server. Start those "
        + "servers, or pass a login that they accept. If the cluster is new, remove the addresses from join, or use --force";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly ServerClient _client = new(login);
    private readonly HashSet<string> _reported = [];
    private bool _hasPermitted;

    /// <summary>False if the caller has made sure that the cluster does not exist at an address in <c>join</c>.</summary>
    public bool AsksJoinAddresses { get; init; } = true;

    /// <returns>True if the cluster was created; false if it existed already.</returns>
    /// <exception cref="KeyValueStoreException">The cluster cannot be created. The message says why, and what to do.</exception>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var survey = await SurveyAsync(cancellation).ConfigureAwait(false);
            if (survey.FindProblem(isForced) is { } problem) throw new KeyValueStoreException($"ERR {problem}");

            IReadOnlyList<string> awaited = [.. survey.Missing, .. survey.Unverified];
            if (!survey.Stores.Any())
            {
                _hasPermitted |= awaited.Count == 0;
                if (awaited.Count == 0) awaited = await SendAsync(survey.Servers, cancellation).ConfigureAwait(false);
            }
            else if (!_hasPermitted)
            {
                if (isForced) awaited = await ConfirmAsync(survey, cancellation).ConfigureAwait(false);
                if (!isForced || awaited.Count == 0)
                {
                    ReportExisting(survey);
                    return false;
                }
            }
            else if (awaited.Count == 0 && survey.Servers.All(static server => server.Listing.IsReady))
            {
                Report($"Created cluster {survey.Servers[0].Listing.Cluster}. All its servers are ready.");
                return true;
            }

            if (Stopwatch.GetElapsedTime(started) >= timeout) throw TimedOut(survey, awaited);
            foreach (var server in awaited) Report($"Waiting for {server}");
            if (survey.Unverified.Count > 0) Report($"{JoinAdvice}.");
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<InitSurvey> SurveyAsync(CancellationToken cancellation)
    {
        var named = await AskAsync(login.Servers, cancellation).ConfigureAwait(false);
        if (named.Stores.Any() && !isForced && !_hasPermitted) return named;
        var others = named.Unasked.Select(static server => server.ClientAddress).Except(login.Servers);
        var listed = await AskAsync(others, cancellation).ConfigureAwait(false);
        var survey = new InitSurvey([.. named.Servers, .. listed.Servers], [.. named.Missing, .. listed.Missing]);
        return isForced || !AsksJoinAddresses || survey.Missing.Count > 0 || survey.Stores.Any()
            ? survey
            : await AskJoinAddressesAsync(survey, cancellation).ConfigureAwait(false);
    }

    /// <summary>A cluster that has grown may live on at these addresses, although its first servers have lost their data.</summary>
    private async Task<InitSurvey> AskJoinAddressesAsync(InitSurvey survey, CancellationToken cancellation)
    {
        var joined = await AskAsync(survey.UnaskedJoinAddresses, cancellation, toleratesRefusal: true).ConfigureAwait(false);
        var claimed = joined.Servers.Where(static server => !server.IsEmpty).Select(static server => $"{server}: another store lists it");
        return joined.Stores.Any()
            ? survey with { Servers = [.. survey.Servers, .. joined.Stores] }
            : survey with { Unverified = [.. joined.Missing, .. claimed] };
    }

    /// <param name="toleratesRefusal">Whether a server that refuses the login counts as missing, instead of causing an exception.</param>
    public async Task<InitSurvey> AskAsync(IEnumerable<DnsEndPoint> servers, CancellationToken cancellation, bool toleratesRefusal = false)
    {
        var answers = await Task.WhenAll(servers.Select(AskOneAsync)).ConfigureAwait(false);
        return new InitSurvey([.. answers.OfType<SurveyedServer>()], [.. answers.OfType<string>()]);

        async Task<object> AskOneAsync(DnsEndPoint server)
        {
            try
            {
                var reply = await _client.ExecuteAsync(server, ["MEMBER", "LIST"], cancellation).ConfigureAwait(false);
                return new SurveyedServer(server, MemberListing.Parse(reply));
            }
            catch (Exception failure) when (failure is IOException || (toleratesRefusal && failure is KeyValueStoreException))
            {
                return failure.Message;
            }
        }
    }

    /// <summary>The stores of older releases never yield, and need no confirmation.</summary>
    private Task<IReadOnlyList<string>> ConfirmAsync(InitSurvey survey, CancellationToken cancellation) =>
        SendAsync(survey.Stores.Where(static server => server.Listing.Stage is not null), cancellation);

    /// <summary>Sends MEMBER INIT, and returns the servers that have not accepted it yet, each with the cause.</summary>
    private async Task<IReadOnlyList<string>> SendAsync(IEnumerable<SurveyedServer> servers, CancellationToken cancellation)
    {
        var failures = new List<string>();
        foreach (var server in servers)
        {
            try
            {
                await _client.ExecuteAsync(server.Address, isForced ? ["MEMBER", "INIT", "FORCE"] : ["MEMBER", "INIT"], cancellation)
                    .ConfigureAwait(false);
            }
            catch (IOException failure)
            {
                failures.Add(failure.Message);
            }
        }

        return failures;
    }

    private void ReportExisting(InitSurvey survey)
    {
        var cluster = survey.Stores.FirstOrDefault(static server => server.HasCluster) is { } known
            ? $"Cluster {known.Listing.Cluster}"
            : "The cluster";
        Report(isForced
            ? $"{cluster} exists already. It is now confirmed at {string.Join(", ", survey.Stores)}, and serves whatever other stores list."
            : $"{cluster} exists already. Nothing was changed.");
        foreach (var server in survey.Servers.Where(one => !one.HasStore || (!isForced && one.Listing.OperatorReason is not null)))
            Report($"{server}: {server.Listing.OperatorReason ?? "this server has no data yet"}.");
        foreach (var server in isForced ? survey.Missing : [])
            Report($"Not confirmed at {server}");
    }

    private KeyValueStoreException TimedOut(InitSurvey survey, IReadOnlyList<string> awaited)
    {
        var unready = survey.Servers.Where(static server => !server.Listing.IsReady);
        var cause = survey.Unverified.Count > 0 ? $"these addresses are missing: {string.Join("; ", survey.Unverified)}. {JoinAdvice}"
            : awaited.Count > 0
            ? $"these servers are missing: {string.Join("; ", awaited)}. Start them, or name the addresses at which they can be reached"
            : $"these servers are not ready: {string.Join(", ", unready)}. They must reach each other's cluster-port and "
                + "stream-port, and have the same lease and count-received; see their logs";
        var state = survey.Stores.Any() ? "the cluster exists, but" : "no cluster was created, because";
        return KeyValueStoreException.FromError($"TRYAGAIN after {timeout.TotalSeconds:0} s {state} {cause}");
    }

    private void Report(string line)
    {
        if (_reported.Add(line)) login.OnProgress?.Invoke(line);
    }
}
