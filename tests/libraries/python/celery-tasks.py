"""Celery: tasks and their results pass through the server, which is killed halfway."""
import subprocess
import sys

from celery import Celery
from server import URL, kill_server, until

app = Celery("tasks", broker=URL, backend=URL)
app.conf.update(task_default_queue="celery-tasks", broker_connection_retry_on_startup=True, worker_hijack_root_logger=False)


@app.task(name="square")
def square(number):
    return number * number


def main():
    worker = subprocess.Popen([sys.executable, __file__, "worker"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        assert [square.delay(number).get(timeout=60) for number in range(5)] == [0, 1, 4, 9, 16]
        kill_server()
        results = []
        for number in range(5):
            until(lambda: results.append(square.delay(number)) or True)
        for number, result in enumerate(results):
            until(lambda: app.backend.get_task_meta(result.id, cache=False)["result"] == number * number)
    finally:
        worker.terminate()
        worker.wait()


if __name__ == "__main__":
    if sys.argv[1:] == ["worker"]:
        app.worker_main(["worker", "--pool=solo", "--without-gossip", "--without-mingle", "--loglevel=ERROR"])
    else:
        main()
