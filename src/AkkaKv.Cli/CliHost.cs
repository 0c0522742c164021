using System.Text;

namespace AkkaKv.Cli;

/// <summary>What surrounds the program, so that tests can stand in for it.</summary>
internal sealed record CliHost(TextReader Input, TextWriter Output, TextWriter Error)
{
    /// <summary>A person types, and can be shown an editor.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>A person reads: replies are shown with their types, and in color where wanted.</summary>
    public bool OutputIsTerminal { get; init; }

    /// <summary>Set by people who want no color anywhere; see no-color.org.</summary>
    public bool NoColor { get; init; }

    /// <summary>The password for servers that ask for one.</summary>
    public string? Password { get; init; }

    /// <summary>Where lines are remembered between runs; null when there is no such place.</summary>
    public string? HistoryFile { get; init; }

    /// <summary>How the bytes of a line are told from its characters.</summary>
    public Encoding InputEncoding { get; init; } = Encoding.UTF8;

    /// <summary>Standard input, for what is no text; null for <see cref="Input"/>.</summary>
    public Stream? BinaryInput { get; init; }

    /// <summary>Standard output, for what is no text; null for <see cref="Output"/>.</summary>
    public Stream? BinaryOutput { get; init; }

    /// <summary>Everything that comes in.</summary>
    public byte[] ReadAll()
    {
        if (BinaryInput is null)
            return Encoding.UTF8.GetBytes(Input.ReadToEnd());

        using var all = new MemoryStream();
        BinaryInput.CopyTo(all);
        return all.ToArray();
    }

    /// <summary>Writes bytes as they are, and a line feed.</summary>
    public void WriteLine(ReadOnlySpan<byte> bytes)
    {
        if (BinaryOutput is null)
        {
            Output.WriteLine(Encoding.UTF8.GetString(bytes));
            return;
        }

        Output.Flush();
        BinaryOutput.Write(bytes);
        BinaryOutput.WriteByte((byte)'\n');
        BinaryOutput.Flush();
    }

    public static CliHost OfProcess()
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        // A pipe may carry any bytes: each is a character of its own there.
        var isPiped = Console.IsInputRedirected;
        if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected)
            WindowsConsole.Prepare();
        var input = isPiped ? Console.OpenStandardInput() : null;
        return new CliHost(input is null ? Console.In : new StreamReader(input, Encoding.Latin1), Console.Out, Console.Error)
        {
            InputEncoding = isPiped ? Encoding.Latin1 : Encoding.UTF8,
            IsInteractive = !Console.IsInputRedirected && !Console.IsOutputRedirected,
            OutputIsTerminal = !Console.IsOutputRedirected,
            NoColor = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR")),
            Password = Environment.GetEnvironmentVariable(Credentials.PasswordVariable),
            BinaryInput = input,
            BinaryOutput = Console.IsOutputRedirected ? Console.OpenStandardOutput() : null,
            HistoryFile = home.Length == 0 ? null : Path.Combine(home, ".akkakv_history"),
        };
    }
}
