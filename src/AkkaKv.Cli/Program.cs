using AkkaKv.Cli;

return Terminal.Run(args);
