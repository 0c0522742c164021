using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>JSON documents.</summary>
internal sealed class JsonModule : Module
{
    public override DataType[] CreateTypes() => [new JsonType()];

    public override Operation[] CreateOperations() =>
    [
        new JsonArrAppend(), new JsonArrIndex(), new JsonArrInsert(), new JsonArrLen(), new JsonArrPop(), new JsonArrTrim(),
        new JsonClear(), new JsonDebugMemory(), new JsonDel(), new JsonForget(), new JsonGet(), new JsonMerge(), new JsonMGet(),
        new JsonMSet(), new JsonNumIncrBy(), new JsonNumMultBy(), new JsonNumPowBy(), new JsonObjKeys(), new JsonObjLen(), new JsonResp(),
        new JsonSet(), new JsonStrAppend(), new JsonStrLen(), new JsonToggle(), new JsonTypeOf(),
    ];
}
