using AkkaKv.Compatibility.Tests.Recording;
using AkkaKv.Compatibility.Tests.Servers;

switch (args)
{
    case ["record", var build, var archive]:
        FixtureRecorder.Record(new ServerBuild(build), archive);
        return 0;
    default:
        Console.Error.WriteLine("Usage: record BUILD-DIRECTORY FIXTURE.zip");
        return 2;
}
