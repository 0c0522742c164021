"""Helpers for the library tests: the server's address, and killing the server."""
import os
import signal
import threading
import time

PORT = int(os.environ["AKKAKV_PORT"])
URL = f"redis://127.0.0.1:{PORT}/0"


def kill_server():
    """Kills the server with SIGKILL. The cluster supervisor restarts it."""
    with open(os.environ["AKKAKV_LOCK"], encoding="ascii") as lock:
        os.kill(int(lock.read()), signal.SIGKILL)


def until(condition):
    """Retries for up to a minute while the condition is false or raises, because the server may be down."""
    end = time.monotonic() + 60
    while True:
        try:
            if condition():
                return
            assert time.monotonic() < end, "the condition did not become true in time"
        except Exception:
            if time.monotonic() >= end:
                raise
        time.sleep(0.02)


def count_through_kill(increment, read):
    """Increments while the server is killed. An acknowledged increment must count once, and a failed one at most once."""
    counted, failed, is_killed = [], [], threading.Event()

    def count():
        afterwards = 0
        while afterwards < 20:
            was_killed = is_killed.is_set()
            try:
                counted.append(int(increment()))
                afterwards += was_killed
            except Exception as error:
                failed.append(error)
            time.sleep(0.001)

    threads = [threading.Thread(target=count) for _ in range(4)]
    for thread in threads:
        thread.start()
    time.sleep(0.2)
    kill_server()
    is_killed.set()
    for thread in threads:
        thread.join()

    total = []
    until(lambda: total.append(int(read())) or True)
    assert len(set(counted)) == len(counted), "two increments returned the same value"
    assert len(counted) <= total[0] <= len(counted) + len(failed), \
        f"{len(counted)} counted, {len(failed)} failed, but the sum is {total[0]}"
