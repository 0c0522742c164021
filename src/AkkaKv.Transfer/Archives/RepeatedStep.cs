using System.Diagnostics;
using AkkaKv.RespClient;
using AkkaKv.Storage;

namespace AkkaKv.Transfer;

/// <summary>Reports the failures of one repeated step of the archiver, without a line for every attempt. Not thread-safe.</summary>
/// <param name="step">The subject of a sentence, such as "Storing the log".</param>
internal sealed class RepeatedStep(string step, TextWriter output)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>When a failure was last reported; null while the step succeeds.</summary>
    private long? _reportedAt;

    /// <summary>Returns false if the attempt has failed because of a server or the storage.</summary>
    public bool Try(Action attempt)
    {
        try
        {
            attempt();
        }
        catch (Exception failure) when (
            failure is IOException or ServerLostException or UnauthorizedAccessException or StorageFailureException
                or StorageRefusedException)
        {
            if (_reportedAt is not { } last || Stopwatch.GetElapsedTime(last) >= ReportInterval)
            {
                _reportedAt = Stopwatch.GetTimestamp();
                output.WriteLine($"{step} has failed, and is retried. {failure.Message}");
            }

            return false;
        }

        if (_reportedAt is not null)
            output.WriteLine($"{step} works again.");
        _reportedAt = null;
        return true;
    }
}
