using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using Module = AkkaKv.Core.Modules.Module;
using Operation = AkkaKv.Core.Operations.Operation;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>Adds a command that ends or blocks every process that applies it, as one that is charged too little would.</summary>
internal sealed class PoisonModule : Module
{
    public override Operation[] CreateOperations() => [new Poison()];

    /// <summary>It writes its key first, so that the key shows whether any of it has taken effect.</summary>
    private sealed class Poison() : Operation(
        499, "string", "POISON key kind", "Ends or blocks the server.", CommandFlags.Write, KeySpec.One)
    {
        internal override void Run(ref Execution x)
        {
            x.Write(x.LookupForWrite(x[1]), x[2], Item.NoExpiry);
            switch (Encoding.ASCII.GetString(x[2]))
            {
                case "memory":
                    Exhaust();
                    break;
                case "stack":
                    Recurse(0);
                    break;
                case "kill":
                    // The kernel kills a process that has spent some time on filling its memory.
                    Thread.Sleep(500);
                    Process.GetCurrentProcess().Kill();
                    break;
                case "endless":
                    Thread.Sleep(Timeout.Infinite);
                    break;
                case "index":
                    BreakFilter(x.Log.Databases.Indexes.Catalog.Find(x[1])!.Index.Definition);
                    break;
                default:
                    throw new InvalidOperationException("The command is poisoned.");
            }

            x.Reply.Ok();
        }

        private static void Exhaust()
        {
            var held = new List<byte[]>();
            while (true) held.Add(new byte[1 << 20]);
        }

        private static long Recurse(long depth) => depth < 0 ? 0 : 1 + Recurse(depth + 1);

        /// <summary>Makes the FILTER of the index with the key's name throw at every later document.</summary>
        private static void BreakFilter(IndexDefinition definition)
        {
            var filter = typeof(IndexDefinition).GetField("<Filter>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)!;
            filter.SetValue(definition, RuntimeHelpers.GetUninitializedObject(filter.FieldType));
        }
    }
}
