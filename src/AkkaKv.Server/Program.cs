using AkkaKv.Cli;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Hosting;

SharedPoolLimit.Apply();

// The console does not build the subcommands, so that it starts quickly.
return SubcommandArguments.Arrange(args) is { } arguments
    ? await ServerCommandLine.RunAsync(arguments)
    : CliProgram.Run(args, CliHost.ForCurrentProcess());
