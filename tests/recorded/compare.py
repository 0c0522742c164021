"""usage: compare.py PORT LOG CHECKOUT ...     called by `run`, which starts the server"""
import re
import sys
import tomllib
from collections import Counter, defaultdict
from pathlib import Path

import redis_docs
import valkey_search
from resp import Connection

COLUMNS = ["same", "listed", "failed", "no answer"]


class KnownDifference:
    """An entry of differences.toml."""

    def __init__(self, cases, count, reason):
        self.pattern = re.compile(cases)
        self.count = count
        self.reason = reason
        self.found = 0


def source_of(checkout):
    for source in (valkey_search, redis_docs):
        if (checkout / source.FOLDER).is_dir():
            return source
    sys.exit(f"{checkout} is a checkout of neither valkey-io/valkey-search nor redis/docs.")


def judge(case, known, log):
    """Returns the column that counts the case."""
    if not case.has_answer:
        return "no answer"
    if case.expected == case.actual:
        return "same"
    entry = next((entry for entry in known if entry.pattern.search(case.name)), None)
    column = "listed" if entry else "failed"
    print(f"[{column}] {case.name}\n  Redis:  {case.expected}\n  AkkaKv: {case.actual}", file=log)
    if entry:
        entry.found += 1
    return column


def compare(checkout, connection, log):
    """Prints the counts of one checkout, and returns its problems."""
    source = source_of(checkout)
    entries = tomllib.loads(Path(__file__).with_name("differences.toml").read_text(encoding="utf-8"))
    known = [KnownDifference(**entry) for entry in entries.get(source.__name__, [])]
    suites = defaultdict(Counter)
    for case in source.replay(checkout / source.FOLDER, connection):
        suites[case.suite][judge(case, known, log)] += 1

    problems = []
    for suite in source.SUITES:
        counts = suites[suite]
        print_row(suite, [counts[column] for column in COLUMNS])
        if counts["failed"]:
            problems.append(f"{suite}: {counts['failed']} differences are not listed in differences.toml")
        if not counts["same"]:
            problems.append(f"{suite}: no answer agrees; the layout of the checkout may have changed")
    for entry in known:
        if entry.found != entry.count:
            problems.append(f"differences.toml expects {entry.count} differences, not {entry.found}, for: {entry.reason}")
    return problems


def print_row(suite, cells):
    print(f"{suite:<16}" + "".join(f"{cell:>11}" for cell in cells), flush=True)


def main(port, log_path, *checkouts):
    connection = Connection(int(port))
    print_row("suite", COLUMNS)
    problems = []
    with open(log_path, "w", encoding="utf-8") as log:
        for checkout in checkouts:
            problems += compare(Path(checkout), connection, log)
    print(*problems, f"All differences are in {log_path}", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
