using System.Globalization;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Runs <c>backup --follow</c> in this process, with a short interval.</summary>
internal sealed class RunningArchiver : IDisposable
{
    public static readonly ArchiveOptions Quick = new() { Interval = TimeSpan.FromMilliseconds(40) };

    private readonly CancellationTokenSource _stop = new();
    private readonly StringWriter _text = new() { NewLine = "\n" };
    private readonly TextWriter _output;
    private readonly ServerUnderTest _server;
    private readonly Task _run;

    public RunningArchiver(ServerUnderTest server, Func<BackupLocation> series, ArchiveOptions? options = null)
    {
        (_server, _output) = (server, TextWriter.Synchronized(_text));
        var archiver = new Archiver([server.ToAddress()], () => new BackupSeries(series()), options ?? Quick, _output);
        _run = Task.Factory.StartNew(
            () => archiver.Run(_stop.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public string Output
    {
        get
        {
            lock (_output)
                return _text.ToString();
        }
    }

    /// <summary>Waits until the archiver has recorded in the store that all writes so far are stored.</summary>
    public Task WaitUntilStoredAsync()
    {
        var now = _server.ReadTime();
        return WaitAsync(() => ReadRecordedTime() >= now, "all writes are stored");
    }

    /// <summary>An earlier time changes nothing, and the reply is the latest.</summary>
    public long ReadRecordedTime() =>
        _server.Ask("BACKUP RECORD 1") is [':', .. var time] ? long.Parse(time, CultureInfo.InvariantCulture) : 0;

    public Task WaitForOutputAsync(string text) => WaitAsync(() => Output.Contains(text, StringComparison.Ordinal), text);

    /// <summary>Passes the archiver's failure on.</summary>
    public Task StopAsync()
    {
        _stop.Cancel();
        return _run;
    }

    public void Dispose()
    {
        Task.WaitAny(StopAsync());
        _stop.Dispose();
        _output.Dispose();
        _text.Dispose();
    }

    private async Task WaitAsync(Func<bool> condition, string what)
    {
        try
        {
            await Wait.UntilAsync(() => _run.IsCompleted || condition(), what);
        }
        catch (TimeoutException timeout)
        {
            Assert.Fail($"{timeout.Message}\n{Output}");
        }

        if (_run.IsCompleted)
            await _run;
    }
}
