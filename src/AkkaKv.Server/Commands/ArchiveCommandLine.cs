using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using AkkaKv.Transfer;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>The options of <c>backup</c> that write or inspect the archived log of a series.</summary>
internal sealed class ArchiveCommandLine
{
    private const int IntervalSecondsMax = 60;

    private static readonly (string Name, double Factor)[] TimeUnits = [("ms", 0.001), ("s", 1), ("m", 60), ("h", 3600), ("d", 86_400)];
    private static readonly (string Name, double Factor)[] SizeUnits = [("MiB", 1 << 20), ("GiB", 1 << 30)];

    private readonly Option<bool> _follow = Flag("--follow", "Archive every write into the series until stopped, with a backup every day.");
    private readonly Option<bool> _list = Flag("--list", "Show the times that the series can recover, and its gaps.");
    private readonly Option<bool> _check = Flag("--check", "Verify the series by replaying its whole log.");

    private readonly Option<double?> _retain = Quantity(
        "--retain", "DURATION", TimeUnits, "With --follow: delete what is not needed to go this far back, such as 7d. Default: keep all.");

    private readonly Option<double?> _interval =
        Quantity("--interval", "DURATION", TimeUnits, "With --follow: how often new writes are stored. Default: 5s.");

    private readonly Option<double?> _spool = Quantity(
        "--spool-size", "SIZE", SizeUnits, "With --follow: the most log that waits in TMPDIR while the storage fails. Default: 4GiB.");

    /// <param name="excluded">The options of other kinds of backups.</param>
    public void AddTo(Command command, Argument<string> file, Option[] excluded)
    {
        Option[] modes = [_follow, _list, _check], settings = [_retain, _interval, _spool];
        foreach (var option in modes.Concat(settings))
            command.Add(option);
        command.Validators.Add(parsed =>
        {
            if (!IsGiven(_follow) && settings.FirstOrDefault(IsGiven) is { } orphan)
                parsed.AddError($"{orphan.Name} requires --follow");
            if (parsed.GetResult(_interval) is { Tokens: [var interval] } && ParseQuantity(interval.Value, TimeUnits) > IntervalSecondsMax)
                parsed.AddError($"--interval may be at most {IntervalSecondsMax}s, because the alert expects progress every minute");
            if (modes.FirstOrDefault(IsGiven) is not { } mode)
                return;
            if (parsed.GetResult(file)?.Tokens is [var token] && !Path.EndsInDirectorySeparator(token.Value))
                parsed.AddError($"{mode.Name} requires a series: end the directory or s3://BUCKET/PREFIX with a slash");
            if (modes.Concat(excluded).FirstOrDefault(other => other != mode && IsGiven(other)) is { } conflict)
                parsed.AddError($"{mode.Name} cannot be combined with {conflict.Name}");

            bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
        });
    }

    /// <summary>Returns false if the command line asks for an ordinary backup.</summary>
    public bool TryRun(ParseResult parsed, string series, ServersOption servers)
    {
        if (parsed.GetValue(_list))
            new ArchiveInspector(Open(), Console.Out).List();
        else if (parsed.GetValue(_check))
            new ArchiveInspector(Open(), Console.Out).Check();
        else if (parsed.GetValue(_follow))
            Follow();
        else
            return false;
        return true;

        BackupSeries Open() => new(BackupArgument.Parse(series));

        void Follow()
        {
            using var stop = new StopSignal(CancellationToken.None);
            new Archiver(servers.Read(parsed), Open, ReadOptions(parsed), Console.Out).Run(stop.Token);
        }
    }

    /// <summary>Declares an option for a positive number with a unit. The unit of a bare number would be a guess.</summary>
    private static Option<double?> Quantity(string name, string helpName, (string Name, double Factor)[] units, string description)
    {
        return new(name) { Description = description, HelpName = helpName, CustomParser = Parse };

        double? Parse(ArgumentResult parsed)
        {
            var (text, names) = (parsed.Tokens[0].Value, string.Join(", ", units.Select(static unit => unit.Name)));
            var quantity = ParseQuantity(text, units);
            if (quantity is null)
                parsed.AddError($"{name} needs a positive number and one of the units {names}, not '{text}'");
            return quantity;
        }
    }

    private static double? ParseQuantity(string text, (string Name, double Factor)[] units)
    {
        const double NumberMax = 100_000;
        foreach (var (unit, factor) in units.Where(unit => text.EndsWith(unit.Name, StringComparison.Ordinal)))
        {
            if (double.TryParse(text[..^unit.Length], CultureInfo.InvariantCulture, out var number) && number is > 0 and <= NumberMax)
                return number * factor;
        }

        return null;
    }

    private ArchiveOptions ReadOptions(ParseResult parsed)
    {
        var defaults = new ArchiveOptions();
        return new ArchiveOptions
        {
            Interval = parsed.GetValue(_interval) is { } interval ? TimeSpan.FromSeconds(interval) : defaults.Interval,
            Retention = parsed.GetValue(_retain) is { } retention ? TimeSpan.FromSeconds(retention) : null,
            SpoolBytes = (long?)parsed.GetValue(_spool) ?? defaults.SpoolBytes,
        };
    }
}
