using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Geo;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the geo commands: the examples in Redis's documentation, its errors, and random searches against a full scan.</summary>
[Trait("Speed", "Slow")]
public sealed class GeoTests
{
    private readonly TestLog _log = new();

    [Theory]
    [InlineData("""
        GEOADD Sicily 13.361389 38.115556 Palermo 15.087269 37.502669 Catania = 2
        GEOADD Sicily CH XX 13.361389 38.115556 Palermo 1 2 none = 0
        GEODIST Sicily Palermo Catania = "166274.1516"
        GEODIST Sicily Palermo Catania km = "166.2742"
        GEODIST Sicily Palermo Catania MI = "103.3182"
        GEODIST Sicily Palermo none = nil
        GEODIST none Palermo Catania = nil
        GEOHASH Sicily Palermo Catania none = [sqc8b49rny0, sqdtr74hyu0, nil]
        GEOPOS Sicily Palermo none = [[13.36138933897018433, 38.11555639549629859], nil]
        GEOPOS Sicily Catania = [[15.08726745843887329, 37.50266842333162032]]
        GEOPOS none a = [nil]
        ZSCORE Sicily Palermo = 3479099956230698
        GEORADIUS Sicily 15 37 200 km WITHDIST = [[Palermo, 190.4424], [Catania, 56.4413]]
        GEORADIUS Sicily 15 37 200 km ASC = [Catania, Palermo]
        GEORADIUS_RO Sicily 15 37 200 km WITHDIST WITHCOORD COUNT 1 = [[Catania, 56.4413, [15.08726745843887329, 37.50266842333162032]]]
        GEOADD Sicily 13.583333 37.316667 Agrigento = 1
        GEORADIUSBYMEMBER Sicily Agrigento 100 km ASC = [Agrigento, Palermo]
        GEORADIUSBYMEMBER_RO Sicily Agrigento 100 km DESC WITHHASH = [[Palermo, 3479099956230698], [Agrigento, 3479030013248308]]
        GEOADD Sicily 12.758489 38.788135 edge1 17.241510 38.788135 edge2 = 2
        GEOSEARCH Sicily FROMLONLAT 15 37 BYRADIUS 200 km ASC = [Catania, Agrigento, Palermo]
        GEOSEARCH Sicily FROMLONLAT 15 37 BYBOX 400 400 km ASC WITHDIST COUNT 2 = [[Catania, 56.4413], [Agrigento, 130.4235]]
        GEOSEARCH Sicily FROMLONLAT 15 37 BYBOX 400 400 km DESC = [edge1, edge2, Palermo, Agrigento, Catania]
        GEOSEARCH Sicily FROMMEMBER Palermo BYRADIUS 0 m = [Palermo]
        GEOSEARCH Sicily FROMMEMBER none BYRADIUS 5 m = -ERR could not decode requested zset member
        GEOSEARCH none FROMMEMBER none BYRADIUS 5 m = []
        """)]
    [InlineData("""
        GEOADD a 13.361389 38.115556 Palermo 15.087269 37.502669 Catania = 2
        GEOSEARCHSTORE b a FROMLONLAT 15 37 BYBOX 400 400 km ASC COUNT 3 = 2
        GEOSEARCH b FROMLONLAT 15 37 BYBOX 400 400 km ASC = [Catania, Palermo]
        GEOSEARCHSTORE b a FROMLONLAT 15 37 BYBOX 400 400 km STOREDIST COUNT 1 = 1
        ZCOUNT b 56.44125 56.44135 = 1
        GEORADIUS a 15 37 200 km STORE b = 2
        ZRANGE b 0 -1 = [Palermo, Catania]
        GEORADIUSBYMEMBER a Palermo 1 km STOREDIST b = 1
        ZRANGE b 0 -1 WITHSCORES = [[Palermo, 0]]
        GEORADIUS a 15 37 1 km STORE b = 0
        EXISTS b = 0
        SET b text = OK
        GEOSEARCHSTORE b none FROMMEMBER x BYRADIUS 1 km = 0
        EXISTS b = 0
        SET b text = OK
        GEOADD b 1 1 x = -WRONGTYPE Operation against a key holding the wrong kind of value
        GEORADIUS b 1 1 1 km = -WRONGTYPE Operation against a key holding the wrong kind of value
        """)]
    [InlineData("""
        GEOADD far 179.9 0 east -179.9 0 west 0 85 north 180 -85 south 180 0 end = 5
        GEOSEARCH far FROMMEMBER east BYRADIUS 30 km ASC = [east, end, west]
        GEOSEARCH far FROMMEMBER west BYBOX 60 1 km DESC = [east, end, west]
        GEOSEARCH far FROMLONLAT 180 85 BYRADIUS 1200 km = [north]
        GEOSEARCH far FROMLONLAT 0 0 BYRADIUS 1e9 km = ~[north, south, east, west, end]
        """)]
    public void Geo_commands_reply_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("GEOADD g 1 1", "ERR wrong number of arguments for 'geoadd' command")]
    [InlineData("GEOADD g 1 1 a 2", "ERR syntax error")]
    [InlineData("GEOADD g NX XX 1 1 a", "ERR syntax error")]
    [InlineData("GEOADD g 200 100 a", "ERR invalid longitude,latitude pair 200.000000,100.000000")]
    [InlineData("GEOADD g x 1 a", "ERR value is not a valid float")]
    [InlineData("GEODIST g a b ly", "ERR unsupported unit provided. please use M, KM, FT, MI")]
    [InlineData("GEODIST g a b m x", "ERR syntax error")]
    [InlineData("GEORADIUS g 1 1 x m", "ERR need numeric radius")]
    [InlineData("GEORADIUS g 1 1 -1 m", "ERR radius cannot be negative")]
    [InlineData("GEORADIUS g 1 1 1 m COUNT 0", "ERR COUNT must be > 0")]
    [InlineData("GEORADIUS g 1 1 1 m ANY", "ERR the ANY argument requires COUNT argument")]
    [InlineData("GEORADIUS g 1 1 1 m STORE", "ERR syntax error")]
    [InlineData("GEORADIUS_RO g 1 1 1 m STORE x", "ERR syntax error")]
    [InlineData("GEORADIUS g 1 1 1 m WITHDIST STORE x",
        "ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options")]
    [InlineData("GEOSEARCHSTORE x g FROMMEMBER a BYRADIUS 1 m WITHDIST",
        "ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options")]
    [InlineData("GEOSEARCH g BYRADIUS 1 m ASC WITHDIST", "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH")]
    [InlineData("GEOSEARCH g FROMLONLAT 1 1 ASC WITHDIST", "ERR exactly one of BYRADIUS and BYBOX can be specified for GEOSEARCH")]
    [InlineData("GEOSEARCH g FROMLONLAT 1 1 FROMMEMBER a BYRADIUS 1 m", "ERR syntax error")]
    [InlineData("GEOSEARCH g FROMMEMBER a BYRADIUS 1 m BYBOX 1 1 m", "ERR syntax error")]
    [InlineData("GEOSEARCH g FROMMEMBER a BYBOX x 1 m", "ERR need numeric width")]
    [InlineData("GEOSEARCH g FROMMEMBER a BYBOX 1 x m", "ERR need numeric height")]
    [InlineData("GEOSEARCH g FROMMEMBER a BYBOX 1 -1 m", "ERR height or width cannot be negative")]
    [InlineData("GEOSEARCH g FROMMEMBER a BYRADIUS 1 m STOREDIST", "ERR syntax error")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    /// <summary>GEORADIUS without a destination is a read, which any server can serve.</summary>
    [Theory]
    [InlineData("GEORADIUS g 1 1 1 m", true)]
    [InlineData("GEORADIUS g 1 1 1 m STORE x", false)]
    [InlineData("GEORADIUSBYMEMBER g store 1 m COUNT 1 STOREDIST x", false)]
    public void Only_searches_with_a_destination_are_writes(string command, bool onlyReads)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        Assert.Equal(onlyReads, frame.Operation.IsReadOnly(frame.Arguments));
        Assert.Equal(onlyReads ? 0 : frame.Arguments.Count - 1, frame.Operation.Keys.DestinationIn(frame.Arguments));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Search_matches_a_full_scan(int seed)
    {
        var random = new TestRandom((ulong)seed);
        var members = new List<(string Name, Coordinates Position)>();
        for (var i = 0; i < 600; i++)
        {
            // Many members are close together, and many are near the edges of the map.
            var longitude = random.Pick(random.Below(360_000) - 180_000, random.Below(2_000), 179_000 + random.Below(999)) / 1e3;
            var latitude = random.Pick(random.Below(170_000) - 85_000, random.Below(2_000), 84_000 + random.Below(999)) / 1e3;
            _log.Do("GEOADD", "g", $"{longitude}", $"{latitude}", $"m{i}");
            members.Add(($"m{i}", Coordinates.Of(new Coordinates(longitude, latitude).ToScore())));
        }

        for (var i = 0; i < 300; i++)
        {
            var (name, center) = members[random.Below(members.Count)];
            var (width, height) = (Math.Pow(10, random.Below(80) / 10.0), Math.Pow(10, random.Below(80) / 10.0));
            var isBox = i % 2 == 0;
            var area = new Area(center, isBox ? width / 2 : width, isBox ? height / 2 : width, isBox);
            var expected = members.Where(member => area.Contains(member.Position, out _)).Select(static member => member.Name);
            string[] shape = isBox ? ["BYBOX", $"{width}", $"{height}"] : ["BYRADIUS", $"{width}"];
            var found = _log.Do(["GEOSEARCH", "g", "FROMMEMBER", name, .. shape, "m"])[1..^1].Split(", ");
            Assert.Equal(expected.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
        }
    }

    /// <summary>A search of a small area does not scan all members, and storing a very large result is rejected.</summary>
    [Fact]
    public void The_work_of_a_search_is_bounded()
    {
        for (var x = 0; x < 40; x++)
        {
            var points = Enumerable.Range(0, 1000).SelectMany(y => new[] { $"{x * 4.5}", $"{(y - 500) * 0.17}", $"{x}:{y}" });
            _log.Do(["GEOADD", "g", .. points]);
        }

        Assert.Equal("[20:500]", _log.Do("GEOSEARCH", "g", "FROMLONLAT", "90", "0.001", "BYRADIUS", "10", "km"));
        Assert.InRange(Transcript.WorkOf(_log, "GEOSEARCH g FROMLONLAT 90 0.001 BYRADIUS 10 km"), 1, 20_000);
        Assert.InRange(Transcript.WorkOf(_log, "GEOSEARCH g FROMLONLAT 90 0 BYRADIUS 1e9 km COUNT 10 ANY"), 1, 20_000);
        Assert.Contains("too much work", _log.Do("GEORADIUS", "g", "90", "0", "1e9", "km", "STORE", "to"), StringComparison.Ordinal);
        Assert.Equal("5", _log.Do("GEORADIUS", "g", "90", "0", "1e9", "km", "COUNT", "5", "STORE", "to"));
    }

    /// <summary>
    /// The results of <see cref="Math"/> may differ between machines in the last digit. The deterministic versions must be as accurate.
    /// </summary>
    [Fact]
    public void Trigonometric_functions_match_the_runtime_within_rounding()
    {
        for (var angle = -3.14; angle <= 3.14; angle += 0.001)
        {
            Assert.Equal(Math.Sin(angle), Sphere.Sine(angle), 1e-15);
            Assert.Equal(Math.Cos(angle / 2), Sphere.Cosine(angle / 2), 1e-15);
            var sine = Math.Abs(angle) / 3.14;
            Assert.Equal(Math.Asin(sine), Sphere.ArcSine(sine), 1e-15);
        }
    }
}
