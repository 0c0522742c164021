using AkkaKv.Simulation;
using AkkaKv.Simulation.Model;
using AkkaKv.Simulation.Shards;

return args switch
{
    ["model", .. var options] => ModelCommand.Run(options),
    ["shards", .. var options] => DeploymentCommandLine.Run(options, Console.Out),
    _ => CommandLine.Run(args, Console.Out),
};
