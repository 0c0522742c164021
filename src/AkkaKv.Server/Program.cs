using AkkaKv.Cli;
using AkkaKv.Server.Commands;

// The console bypasses System.CommandLine, so that it starts quickly.
return args is [var first, ..] && ServerCommandLine.FirstArguments.Contains(first)
    ? await ServerCommandLine.RunAsync(args)
    : Terminal.Run(args);
