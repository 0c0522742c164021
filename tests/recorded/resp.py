"""A minimal RESP2 client. Unlike a library, it converts no reply and never retries."""
import socket
from dataclasses import dataclass


@dataclass(frozen=True)
class Error:
    text: str


class Connection:
    def __init__(self, port):
        self._socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self._input = self._socket.makefile("rb")

    def execute(self, *command):
        """Returns bytes, an int, None, an Error, or a list of these."""
        words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
        self._socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words))
        return self._read()

    def require(self, *command):
        """Executes a command that prepares a comparison, and must therefore succeed."""
        reply = self.execute(*command)
        if isinstance(reply, Error):
            raise RuntimeError(f"{command} failed: {reply.text}")

    def _read(self):
        line = self._input.readline()
        kind, text = line[:1], line[1:-2]
        match kind:
            case b"+":
                return text
            case b"-":
                return Error(text.decode(errors="replace"))
            case b":":
                return int(text)
            case b"$" | b"*" if text == b"-1":
                return None
            case b"$":
                return self._input.read(int(text) + 2)[:-2]
            case b"*":
                return [self._read() for _ in range(int(text))]
        raise ConnectionError(f"expected a reply, but received {line!r}")
