from dataclasses import dataclass


@dataclass(frozen=True)
class Case:
    """One command that was sent. Both answers are normalized, so that they are equal if they agree."""

    suite: str
    name: str  # "SOURCE: COMMAND", where the source is a page or a test.
    expected: object = None
    actual: object = None
    has_answer: bool = True
