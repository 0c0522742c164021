import itertools
import os
import sys
import threading
import time

from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError

nodes = [ClusterNode("127.0.0.1", int(port)) for port in os.environ["AKKAKV_NODES"].split(",")]
names = os.environ["AKKAKV_NAMES"].split(",")
client = RedisCluster(startup_nodes=nodes, socket_timeout=2, socket_connect_timeout=1, decode_responses=True)


def report(line):
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


def repeat(step, *arguments):
    while True:
        try:
            step(*arguments)
        except (RedisError, RedisClusterException) as error:
            report(repr(error))
            time.sleep(0.5)


def consume(name):
    if popped := client.blpop(f"{name}:list", 1):
        report(f"popped {name} {popped[1]}")


def subscribe(name):
    """Returns when the server ends the subscription because the slot has moved. The library does not subscribe again by itself."""
    client.exists(name)  # A subscription does not follow MOVED, so this refreshes the slot map.
    with client.pubsub() as subscriber:
        subscriber.ssubscribe(name)
        # Other threads update the slot map, so it may soon name another node than the one with the subscription.
        node = client.get_node(node_name=next(iter(subscriber.node_pubsub_mapping)))
        while True:
            message = subscriber.get_sharded_message(timeout=1, target_node=node) or {"type": None}
            if message["type"] == "smessage":
                report(f"received {name} {message['data']}")
            elif message["type"] != "ssubscribe":
                return


script = client.register_script("return redis.call('INCR', KEYS[1])")
increments = itertools.cycle([
    client.incr,
    lambda key: client.pipeline().get(key).incr(key).execute()[-1],
    lambda key: client.pipeline(transaction=True).get(key).incr(key).execute()[-1],
    lambda key: script(keys=[key]),
])


def produce():
    increment = next(increments)
    for name in names:
        value = increment(name)
        report(f"counted {name} {value}")
        client.rpush(f"{name}:list", value)
        client.spublish(name, value)
    time.sleep(0.005)


for task in itertools.product((consume, subscribe), names):
    threading.Thread(target=repeat, args=task, daemon=True).start()
repeat(produce)
