import os
import time

from redis import RedisError, Sentinel
from redis.backoff import NoBackoff
from redis.retry import Retry

sentinels = [("127.0.0.1", int(port)) for port in os.environ["AKKAKV_SENTINELS"].split(",")]
sentinel = Sentinel(sentinels, sentinel_kwargs={"socket_timeout": 0.5, "retry": Retry(NoBackoff(), 0)})
client = sentinel.master_for("mymaster", socket_timeout=2)

key = os.environ["AKKAKV_KEY"]
assert sentinel.slave_for("mymaster").get(key) is None
while True:
    try:
        print(client.incr(key), flush=True)
        time.sleep(0.002)
    except RedisError as error:
        print(repr(error), flush=True)
        time.sleep(0.5)
