"""RQ: a worker finishes every queued job, although the server is killed while jobs are being queued."""
import os

from redis import Redis
from rq import Queue, SimpleWorker
from server import PORT, kill_server, until

JOBS = 20
connection = Redis(port=PORT)
queue = Queue(f"jobs-{os.getpid()}", connection=connection)
jobs = [queue.enqueue(divmod, number, 3) for number in range(JOBS // 2)]
kill_server()
for number in range(JOBS // 2, JOBS):
    until(lambda: jobs.append(queue.enqueue(divmod, number, 3)) or True)

until(lambda: SimpleWorker([queue], connection=connection).work(burst=True, logging_level="ERROR") or queue.count == 0)
for number, job in enumerate(jobs):
    assert job.get_status(refresh=True) == "finished", f"job {number} is {job.get_status()}"
