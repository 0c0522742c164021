"""Checks that a Sentinel client keeps counting while the announced server is killed or frozen, and stays so.

usage: drive.py kill|freeze COMMAND ...

The command increments the key AKKAKV_KEY for ever, through the sentinels on the ports AKKAKV_SENTINELS. It prints one line for each
increment: the new value, or the error.
"""
import os
import signal
import socket
import subprocess
import sys
import time

COUNTS = 200
SENTINELS = [int(port) for port in os.environ["AKKAKV_SENTINELS"].split(",")]
SUPERVISOR = int(os.environ["AKKAKV_SUPERVISOR"])


def query(port, command):
    with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
        connection.sendall(f"{command}\r\nQUIT\r\n".encode())
        return connection.makefile().read().splitlines()


def find_announced():
    """Returns the process ID and the Sentinel port of the announced server."""
    port = int(query(SENTINELS[0], "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")[4])
    info = dict(line.split(":", 1) for line in query(port, "INFO server akkakv") if ":" in line)
    return int(info["process_id"]), SENTINELS[int(info["server"]) - 1]


class Counter:
    """The output of the client so far."""

    def __init__(self, lines):
        self.lines, self.values, self.errors, self.longest_pause = lines, [], [], 0

    def count(self):
        target, counted_at = len(self.values) + COUNTS, time.monotonic()
        while len(self.values) < target:
            line = self.lines.readline()
            assert line, "the client has exited"
            if not line.strip().isdigit():
                self.errors.append(line.strip())
                continue
            assert not self.values or int(line) > self.values[-1], f"the counter fell from {self.values[-1]} to {line}"
            self.values.append(int(line))
            self.longest_pause = max(self.longest_pause, time.monotonic() - counted_at)
            counted_at = time.monotonic()


def main(fault, command):
    server, sentinel = find_announced()
    # The sentinel that fails is listed first, which is the worst case.
    ports = ",".join(str(port) for port in sorted(SENTINELS, key=lambda port: port != sentinel))
    environment = {**os.environ, "AKKAKV_SENTINELS": ports, "AKKAKV_KEY": f"sentinel:{time.time_ns()}"}
    client = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True)
    counter = Counter(client.stdout)
    try:
        counter.count()
        assert not counter.errors, f"errors before the fault: {counter.errors}"
        counter.longest_pause = 0
        os.kill(SUPERVISOR, signal.SIGSTOP)  # The supervisor would restart the server, and a client could simply reconnect to it.
        os.kill(server, {"kill": signal.SIGKILL, "freeze": signal.SIGSTOP}[fault])
        counter.count()
    finally:
        client.kill()
        os.kill(server, signal.SIGCONT)
        os.kill(SUPERVISOR, signal.SIGCONT)
        print(*counter.errors, sep="\n")

    # One increment is in flight at the fault. It may have been executed without a reply, whether the client reports it or resends it.
    unacknowledged = counter.values[-1] - len(counter.values)
    assert 0 <= unacknowledged <= max(1, len(counter.errors)), f"{len(counter.values)} counted, but the sum is {counter.values[-1]}"
    print(f"result: {len(counter.errors)} errors, {unacknowledged} unacknowledged, longest pause {counter.longest_pause:.1f} s")


signal.signal(signal.SIGTERM, lambda *_: sys.exit("TimeoutError: the client does not count"))
main(sys.argv[1], sys.argv[2:])
