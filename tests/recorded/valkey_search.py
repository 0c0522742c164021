"""Replays the answers to FT.SEARCH and FT.AGGREGATE that valkey-search has recorded from Redis Stack."""
import functools
import gzip
import itertools
import json
import pickle
import runpy
import sys
import types

from case import Case
from resp import Error

FOLDER = "integration/compatibility"
SUITES = ["aggregate", "expr", "text-search"]

# The recordings say that a command failed, but not with which text.
ANY_ERROR = "an error"


class DataUnpickler(pickle.Unpickler):
    """Reads only built-in values. A pickle that may name a class or a function can run any code."""

    def find_class(self, module, name):
        raise pickle.UnpicklingError(f"the recording refers to {module}.{name}, but may contain only data")


def replay(folder, connection):
    generator = import_generator(folder)
    for suite in SUITES:
        for data_set, answers in itertools.groupby(read_answers(folder / f"{suite}-answers.pickle.gz"), data_set_of):
            load(connection, generator, *data_set)
            for answer in answers:
                yield replay_answer(connection, suite, answer)


def import_generator(folder):
    """The documents are not recorded, so the checkout's code must generate them. It imports a client that it does not need for that."""
    sys.modules["valkey"] = types.ModuleType("valkey")
    return types.SimpleNamespace(**runpy.run_path(str(folder / "data_sets.py")))


def read_answers(path):
    with gzip.open(path) as file:
        recording = DataUnpickler(file).load()
    return recording["answers"] if isinstance(recording, dict) else recording


def data_set_of(answer):
    return answer["data_set_name"], answer["key_type"], answer.get("schema_type", "default")


def load(connection, generator, name, key_type, schema_type):
    if name in generator.TEXT_DATASETS:
        data = generator.compute_text_data_sets(name, schema_type=schema_type)[name]
    else:
        data = generator.compute_data_sets()[name]
    connection.require("FLUSHALL")
    for command in data[generator.CREATES_KEY(key_type)]:
        connection.require(*command.split())
    for key, fields in data[generator.SETS_KEY(key_type)]:
        if key_type == "hash":
            connection.require("HSET", key, *itertools.chain(*fields.items()))
        else:
            connection.require("JSON.SET", key, "$", json.dumps(fields))


def replay_answer(connection, suite, answer):
    command = answer["cmd"]
    name = f"{answer['testname']}: {' '.join(map(str, command))}"
    reply = connection.execute(*command)
    if answer.get("excluded"):
        return Case(suite, name, has_answer=False)
    if answer["exception"]:
        return Case(suite, name, ANY_ERROR, ANY_ERROR if isinstance(reply, Error) else reply)
    return Case(suite, name, normalize(command, answer["result"]), normalize(command, reply))


def normalize(command, reply):
    """Returns the total and the rows of a reply. The order of the rows counts only if the command sorts them."""
    if isinstance(reply, Error):
        return reply
    words = [str(word).lower() for word in command]
    total, *items = reply
    if words[0] == "ft.aggregate":
        total = None  # Redis's number depends on how far its pipeline has run.
        rows = [normalize_fields(item) for item in items]
    else:
        width = 1 + ("withsortkeys" in words) + ("nocontent" not in words)
        items = [normalize_fields(item) if isinstance(item, list) else item for item in items]
        rows = [items[start:start + width] for start in range(0, len(items), width)]
    return total, rows if "sortby" in words else sorted(rows, key=repr)


def normalize_fields(fields):
    pairs = []
    for name, value in zip(fields[::2], fields[1::2], strict=True):
        if isinstance(value, list):  # The result of TOLIST, which has no order.
            pairs.append((name, sorted(value, key=repr)))
        else:
            pairs.append((name, round_number(value)))
    return sorted(pairs, key=lambda pair: pair[0])


@functools.cache
def round_number(value):
    """Keeps five digits of a number, because the last digits of a distance depend on the order of its sum."""
    try:
        return b"%.5g" % float(value) if isinstance(value, bytes) else value
    except ValueError:
        return value
