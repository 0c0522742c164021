"""Replays the redis-cli transcripts in Redis's documentation of JSON, filters and sketches. Each page begins with an empty store."""
import codecs
import re

from case import Case
from resp import Error

FOLDER = "content"
SUITES = {
    "json": ["commands/json.*.md", "develop/data-types/json/_index.md", "develop/data-types/json/path.md"],
    "bloom": ["commands/bf.*.md", "develop/data-types/probabilistic/bloom-filter.md"],
    "cuckoo": ["commands/cf.*.md", "develop/data-types/probabilistic/cuckoo-filter.md"],
    "count-min": ["commands/cms.*.md", "develop/data-types/probabilistic/count-min-sketch.md"],
    "top-k": ["commands/topk.*.md", "develop/data-types/probabilistic/top-k.md"],
    "t-digest": ["commands/tdigest.*.md", "develop/data-types/probabilistic/t-digest.md"],
}

PROMPT = re.compile(r"(?:redis>|127[\d.:]+>|> ) *(.+)")
BLOCK_BOUNDARY = re.compile(r"```|\{\{[<%] */? *(highlight|redis-cli|clients-example)")
ARGUMENT = re.compile(r'''"(?:\\.|[^"\\])*"(?!\S)|'(?:\\'|[^'])*'(?!\S)|\S+''')
OUTPUT_LINE = re.compile(r"((?:\d+\) +)*)(.*)")
LONG_FRACTION = re.compile(rb"-?\d+\.\d{14,}")


def replay(folder, connection):
    for suite, patterns in SUITES.items():
        for page in sorted(page for pattern in patterns for page in folder.glob(pattern)):
            connection.require("FLUSHALL")
            for command, output in read_transcripts(page):
                reply = execute(connection, command)
                expected = [token for line in output for token in parse_output(line)]
                yield Case(suite, f"{page.name}: {command}", expected, list(render(reply)), has_answer=bool(output))


def execute(connection, command):
    words = [unquote(word) for word in ARGUMENT.findall(command)]
    if words[0] == b"TDIGEST.CREATE":  # Independent examples on one page use the same key.
        connection.require("DEL", words[1])
    return connection.execute(*words)


def read_transcripts(page):
    """Returns each command in the page's code blocks, with the lines of its output."""
    commands = []
    output = None
    lines = map(str.strip, page.read_text(encoding="utf-8").splitlines())
    for line in lines:
        if prompt := PROMPT.fullmatch(line):
            command = prompt[1]
            if re.fullmatch(r"JSON\.SET \S+ \$", command):  # The value is on the next line.
                command += " " + next(lines)
            output = []
            commands.append((command, output))
        elif not line or BLOCK_BOUNDARY.match(line):
            output = None
        elif output is not None:
            output.append(line)
    return commands


def unquote(text):
    if len(text) > 1 and text[0] == text[-1] == '"':
        return codecs.decode(text[1:-1].encode(), "unicode_escape").encode("latin-1")
    if len(text) > 1 and text[0] == text[-1] == "'":
        return text[1:-1].replace("\\'", "'").encode()
    return text.encode()


def parse_output(line):
    """Splits a line such as `2) 1) "a"` into its positions and its value. Pages differ in their indentation and use of quotes."""
    positions, value = OUTPUT_LINE.fullmatch(line).groups()
    return [*positions.split(), value if value.startswith("(") else shorten_double(unquote(value))]


def shorten_double(value):
    """Older pages show a double with 17 digits. Redis now sends the shortest text for the same number."""
    return repr(float(value)).encode() if LONG_FRACTION.fullmatch(value) else value


def render(reply):
    """Yields what parse_output would find in redis-cli's output for a reply."""
    match reply:
        case None:
            yield "(nil)"
        case int():
            yield f"(integer) {reply}"
        case Error():
            yield f"(error) {reply.text}"
        case []:
            yield "(empty array)"
        case list():
            for position, item in enumerate(reply, start=1):
                yield f"{position})"
                yield from render(item)
        case _:
            yield reply
