using System.Text;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>The console's streams and environment, which tests replace.</summary>
internal sealed record CliHost(TextReader Input, TextWriter Output, TextWriter Error)
{
    /// <summary>Whether both input and output are a terminal, so that the line editor can be used.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Whether output is a terminal. Replies are then shown with their types, and in color unless it is disabled.</summary>
    public bool OutputIsTerminal { get; init; }

    /// <summary>Whether the NO_COLOR variable is set; see no-color.org.</summary>
    public bool NoColor { get; init; }

    /// <summary>The password from the environment; null if none is set.</summary>
    public string? Password { get; init; }

    /// <summary>The file that stores the command history between runs; null if there is no home directory.</summary>
    public string? HistoryFile { get; init; }

    /// <summary>The encoding that converts an input line back to the bytes to send.</summary>
    public Encoding InputEncoding { get; init; } = Encoding.UTF8;

    /// <summary>Standard input as bytes; null to read from <see cref="Input"/> instead.</summary>
    public Stream? BinaryInput { get; init; }

    /// <summary>Standard output as bytes; null to write to <see cref="Output"/> instead.</summary>
    public Stream? BinaryOutput { get; init; }

    /// <summary>Reads standard input to its end.</summary>
    public byte[] ReadAll()
    {
        if (BinaryInput is null)
            return Encoding.UTF8.GetBytes(Input.ReadToEnd());

        using var all = new MemoryStream();
        BinaryInput.CopyTo(all);
        return all.ToArray();
    }

    /// <summary>Writes the bytes unchanged, followed by a line feed.</summary>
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

    public static CliHost ForCurrentProcess()
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        // A pipe may carry arbitrary bytes. Latin-1 maps each byte to one character and back.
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
