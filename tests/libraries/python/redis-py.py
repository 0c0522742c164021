import redis
from redis.backoff import NoBackoff
from redis.retry import Retry
from server import PORT, count_through_kill, until

# By default the client resends a request whose reply was lost, which can apply INCR twice on any server.
client = redis.Redis(port=PORT, decode_responses=True, retry=Retry(NoBackoff(), 0))
client.delete("py:list", "py:sorted", "py:sum", "py:hash")
with client.pipeline(transaction=True) as transaction:
    transaction.set("py:text", "hello", ex=60)
    transaction.hset("py:hash", mapping={"name": "Ada", "born": 1815})
    transaction.rpush("py:list", "a", "b")
    transaction.zadd("py:sorted", {"one": 1, "two": 2})
    assert transaction.execute() == [True, 2, 2, 2]
assert client.hgetall("py:hash") == {"name": "Ada", "born": "1815"}
assert client.blpop("py:list", timeout=1) == ("py:list", "a") or client.lrange("py:list", 0, -1) == ["b"]
assert client.zrange("py:sorted", 0, -1, withscores=True)[0][0] == "one"

lock = client.lock("py:lock", timeout=600)
assert lock.acquire()
assert not client.lock("py:lock").acquire(blocking=False)

count_through_kill(lambda: client.incr("py:sum"), lambda: client.get("py:sum"))

assert not client.lock("py:lock").acquire(blocking=False)
lock.release()
assert client.lock("py:lock", timeout=1).acquire(blocking=False)

messages = client.pubsub(ignore_subscribe_messages=True)
messages.subscribe("py:channel")


def is_received():
    client.publish("py:channel", "hello")
    message = messages.get_message(timeout=0.1)
    return message and message["data"] == "hello"


until(is_received)
