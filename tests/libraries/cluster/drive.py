"""Checks that a cluster client keeps working while a server is killed or frozen and stays so, or while its slots move.

usage: drive.py leader|follower|freeze|move COMMAND ...

The command connects to the cluster through the ports AKKAKV_NODES. For each name in AKKAKV_NAMES it increments the key NAME for ever: in
turn directly, in a pipeline, in a transaction and in a script. It pushes each value to the list NAME:list, on which it also blocks, and
publishes it to the shard channel NAME, to which it also subscribes. It prints a line `counted|popped|received NAME VALUE` for each result,
and any other line for an error.
"""
import collections
import contextlib
import os
import queue
import signal
import socket
import subprocess
import sys
import threading
import time

RESULTS = 40
NODES = [int(port) for port in os.environ["AKKAKV_NODES"].split(",")]
KINDS = os.environ.get("AKKAKV_KINDS", "counted,popped,received").split(",")

# Each of three equal shards has one of these hash tags.
SLOTS = {"a": 15495, "b": 3300, "c": 7365}

Node = collections.namedtuple("Node", "id port primary slots")


def query(port, command):
    with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
        connection.sendall(f"{command}\r\nQUIT\r\n".encode())
        return connection.makefile().read().splitlines()


def read_nodes():
    """Returns the lines of CLUSTER NODES, in which the shards are ordered by id."""
    lines = [line.split() for line in query(NODES[0], "CLUSTER NODES") if "@" in line]
    return [Node(line[0], int(line[1].split("@")[0].split(":")[1]), line[3], [text.split("-") for text in line[8:]]) for line in lines]


def owner_of(slot, nodes):
    return next(node for node in nodes if any(int(ends[0]) <= slot <= int(ends[-1]) for ends in node.slots))


def process_of(node):
    return next(int(line.split(":")[1]) for line in query(node.port, "INFO server") if line.startswith("process_id:"))


class Results:
    """The output of the client so far."""

    def __init__(self, output, names):
        self.lines, self.errors, self.longest_pause = queue.SimpleQueue(), [], 0
        self.values = {(kind, name): [] for kind in KINDS for name in names}
        threading.Thread(target=self.receive, args=[output], daemon=True).start()

    def receive(self, output):
        """Timestamps the lines as they arrive, so that results from before a fault do not pass for later ones."""
        for line in output:
            self.lines.put((time.monotonic(), line))
        self.lines.put((0, None))

    def read(self):
        """Reads until every kind of result has arrived RESULTS times from now on, for every name."""
        missing = dict.fromkeys(self.values, RESULTS)
        counted_at = start = time.monotonic()
        while max(missing.values()) > 0:
            arrived_at, line = self.lines.get()
            assert line, "the client has exited"
            stream = tuple(line.split()[:2])
            if stream not in self.values:
                self.errors.append(line.strip())
                continue
            self.values[stream].append(int(line.split()[2]))
            if arrived_at < start:
                continue
            missing[stream] -= 1
            if stream[0] == "counted":
                self.longest_pause, counted_at = max(self.longest_pause, arrived_at - counted_at), arrived_at

    def check(self):
        """Returns the number of increments that were executed without a reply."""
        counters = [values for (kind, _), values in self.values.items() if kind == "counted"]
        assert all(values == sorted(set(values)) for values in counters), "a counter fell, or repeated a value"
        return sum(values[-1] - len(values) for values in counters)


def move_slots(results):
    """Moves each slot to the next shard, and later back."""
    nodes = read_nodes()
    primaries = [node for node in nodes if node.primary == "-"]
    assert len(primaries) > 1, "there is only one shard"
    homes = {slot: primaries.index(owner_of(slot, primaries)) for slot in SLOTS.values()}
    for step in (1, 0):
        for slot, home in homes.items():
            target = (home + step) % len(primaries)
            reply = query(primaries[0].port, f"SHARD MOVE {slot} {target}")
            assert not reply[0].startswith("-"), reply[0]
            # The target's primary may change meanwhile, as it does after the previous fault.
            servers = {node.id for node in nodes if primaries[target].id in (node.id, node.primary)}
            while owner_of(slot, read_nodes()).id not in servers:
                results.read()
        results.read()


@contextlib.contextmanager
def failing(server, fault):
    """Kills or freezes a server. The supervisor is stopped, or it would restart the server and a client could simply reconnect to it."""
    supervisor = int(os.environ["AKKAKV_SUPERVISOR"])
    os.kill(supervisor, signal.SIGSTOP)
    try:
        os.kill(server, signal.SIGSTOP if fault == "freeze" else signal.SIGKILL)
        yield
    finally:
        os.kill(server, signal.SIGCONT)
        os.kill(supervisor, signal.SIGCONT)


def main(fault, command):
    nodes = read_nodes()
    leader = owner_of(SLOTS["a"], nodes)
    victim = next(node for node in nodes if node.primary == leader.id) if fault == "follower" else leader
    # The server that fails is listed first, which is the worst case.
    ports = ",".join(str(port) for port in dict.fromkeys([victim.port, *NODES]))
    names = [f"{{{tag}}}{time.time_ns()}" for tag in SLOTS]
    environment = {**os.environ, "AKKAKV_NODES": ports, "AKKAKV_NAMES": ",".join(names)}
    client = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True)
    results = Results(client.stdout, names)
    try:
        results.read()
        assert not results.errors, f"errors before the fault: {results.errors}"
        results.longest_pause = 0
        if fault == "move":
            move_slots(results)
        else:
            with failing(process_of(victim), fault):
                results.read()
    finally:
        client.kill()
        print(*results.errors, {stream: len(values) for stream, values in results.values.items()}, sep="\n")

    # An increment that is in flight at a failure may be executed without a reply, whether the client reports that or resends it.
    unacknowledged = results.check()
    assert 0 <= unacknowledged <= (0 if fault == "move" else max(1, len(results.errors))), f"{unacknowledged} increments have no reply"
    print(f"result: {len(results.errors)} errors, {unacknowledged} unacknowledged, longest pause {results.longest_pause:.1f} s")


signal.signal(signal.SIGTERM, lambda *_: sys.exit("TimeoutError: the client does not continue"))
main(sys.argv[1], sys.argv[2:])
