"""The exceptions. Invalid arguments raise ValueError or TypeError instead."""


class Error(Exception):
    """The base of this library's exceptions. `code` is the HTTP API's code, if a request failed."""

    def __init__(self, key: str, message: str, code: str = "") -> None:
        super().__init__(key, message, code)  # all arguments, so that task queues can pickle it
        self.key, self.message, self.code = key, message, code

    def __str__(self) -> str:
        return f"lock {self.key!r}: {self.message}"


class Held(Error):
    """A server answered that the key stayed locked or cooled down for the whole wait."""


class AlreadyDone(Error):
    """The job has succeeded in this period. Skip it."""


class PeriodOver(Error):
    """The period ended without a success, and the key is still locked."""


class Unavailable(Error):
    """No server decided in time. Perhaps nobody does the work, so don't skip it in silence."""


class Rejected(Error):
    """The request can't succeed as it is, for example because of the client token."""


class Nested(Error):
    """The caller already holds this key."""


class LockLost(Error):
    """The lock ended before the work did. Another holder may have worked at the same time."""


class Unconfirmed(Error):
    """The work succeeded, but no server confirmed its period or cooldown. The job may run again."""
