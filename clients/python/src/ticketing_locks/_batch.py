"""One request for the first acquires, or the first releases, of several claims (DESIGN.md, "Batches")."""

import asyncio
import math
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Protocol

from ._answer import MAY_HOLD, Answer
from ._driver import Driver, next_turn
from ._lease import Lease
from ._transport import ANSWER_TIMEOUT, INTERRUPTED, Breaker, Request, Transport
from ._turns import Line
from ._values import now

MAX_ENTRIES = 256  # half of the releases that a server has in flight

# In seconds.
RELEASE_WITHIN = 0.05  # then a thread sends a turn's releases, because a task may be blocking the event loop
EXTRA_TIME = 0.25  # for the answer, like the poll of a single acquire

UNSENT = Answer("not_tried", "")


class Member(Protocol):
    """A claim, as its batch sees it. Once the claim has left the batch, the methods that take it have no effect."""

    key: str

    def attempt_limit(self) -> float: ...

    def entry(self, batch: "Batch") -> dict[str, Any] | None:
        """Return its entry, or None if it has nothing to send any more."""

    def take_result(self, batch: "Batch", result: Answer) -> bool:
        """Leave the batch if a result needs no further request, and report whether the claim has a grant."""

    def go_on_alone(self, batch: "Batch", result: Answer, may_post: bool) -> None:
        """Leave the batch, and continue with single requests."""

    def drop(self, batch: "Batch", must_cancel: bool) -> None:
        """Leave an ordered batch for good, because an earlier key wasn't granted."""

    def stand_between(self, earlier: Sequence[Any], later: Sequence[Any]) -> None:
        """Note the other claims of an ordered batch that has stopped at this one."""


class Batch(Driver):
    """It makes one attempt, and owns its members until each has its result.

    Like a claim, it is driven by a caller for as long as nothing needs a wait, and otherwise by a thread. So a member
    never sends a single request or a cancel while the batch can still be written.
    """

    def __init__(self, transport: Transport, op: str, name: str, is_shared: bool) -> None:
        """A shared batch belongs to the tasks of one turn, and any other to one call."""
        super().__init__("batch", Lease(math.inf))  # the lease only passes on notifications, and shows a fork
        self._breaker = Breaker()
        self.request: Request = transport.request(op, self._breaker)
        self._switch, self._is_shared = transport.batch_switches[op], is_shared
        self.is_ordered = op == "acquire" and not is_shared
        self._common: dict[str, Any] = {"name": name, "ordered": True} if self.is_ordered else {"name": name}
        self._start_line = Line(transport.config) if op == "acquire" else None
        self._congestion = transport.congestion
        self._members: dict[str, Member] = {}  # by their keys
        self._entries: dict[Member, dict[str, Any]] | None = None  # once it takes no more members
        self._settled: asyncio.Event | None = None  # once a task drives it
        if is_shared and op == "release":
            self.due = now() + RELEASE_WITHIN
        self._begin(is_task=True)  # its claims already tell the keeper whether the process may fork

    def is_open(self) -> bool:
        return self._entries is None and not self._is_handed_over and len(self._members) < MAX_ENTRIES

    def add(self, member: Member) -> bool:
        """Report whether a claim has become a member."""
        with self._mutex:
            return self.is_open() and self._members.setdefault(member.key, member) is member

    def _end(self) -> None:
        super()._end()
        self._congestion.remove(self)

    # The callers.

    def send(self) -> None:
        self._step(self._post)

    def abandon(self) -> None:
        """Note that a caller has left. A call's own acquires then end at once, and its releases get a thread."""
        if self.is_ordered:
            self._breaker.trip()
        if not self._is_shared:
            self.hand_over()

    async def collect_async(self) -> None:
        """Wait until the members have their results, or a thread has taken over. The first task drives the batch."""
        if self._settled:
            await self._settled.wait()
            return
        self._settled = asyncio.Event()
        try:
            if self._entries is None:
                await next_turn()  # so that the other calls of this turn can join
                self.send()
            await super().collect_async()
        finally:
            self.hand_over()  # if this task is cancelled
            with suppress(RuntimeError):  # the event loop is closed
                self._settled.set()
        if self._is_shared and len(self._members) > 1:
            await next_turn()  # continues with the other tasks, so that their next calls can share a batch too

    def _post(self) -> bool:
        if self._entries is not None:
            return True
        self.due = self._latest_start
        if len(self._seal()) < 2:
            self._deal(UNSENT, may_post=True)
            self._end()
            return True
        self.request.post(self._body(), hold=EXTRA_TIME, limit=self._limit())
        return self._expect(self.request)

    def _take(self, answer: Answer) -> bool:
        self._switch.note(answer)
        self._deal(answer)
        self._end()  # last, so that the thread deals again if a signal interrupts the caller
        return True

    # The keeper.

    def is_holding(self) -> bool:
        return False

    def is_freeing(self) -> bool:
        return self._start_line is None

    def _keep_holding(self) -> bool:
        return False

    def _line_up(self) -> bool:
        """A batch never waits for a turn to connect. Without one, its members stand in line themselves."""
        if not self._start_line or self.request.posted:
            return False
        has_turn = self._start_line.join(self.hand_over)
        if not has_turn:
            self._finish(UNSENT)
        return False

    def _note_lack_of_thread(self, error: RuntimeError) -> None:
        self._finish(INTERRUPTED if self.request.posted else UNSENT)

    # The thread.

    def _run(self) -> None:
        answer = INTERRUPTED
        try:
            answer = self._ask()
        except Exception as error:  # each member meets it again, and reports it to its caller
            answer = Answer("unknown", str(error))
        finally:
            self._expect_thread_end()  # before a caller can see its result, and looks for threads that are about to end
            self._finish(answer)

    def _ask(self) -> Answer:
        if len(self._seal()) < 2:
            return UNSENT
        answer = self.request.send(self._body(), hold=EXTRA_TIME, limit=self._limit())
        if self.request.was_held_back:
            return UNSENT
        if not self._breaker.tripped:
            self._switch.note(answer)
        return answer

    def _finish(self, answer: Answer) -> None:
        self._end()
        self.request.close()
        if self._start_line:
            self._start_line.leave(self.hand_over)
        self._deal(answer)

    # Whoever drives it.

    def _seal(self) -> dict[Member, dict[str, Any]]:
        if self._entries is None:
            self._entries = {member: entry for member in self._members.values() if (entry := member.entry(self))}
            if not self.is_freeing():  # each release already counts
                self._congestion.add(self, len(self._entries))
        return self._entries

    def _body(self) -> dict[str, Any]:
        return {**self._common, "locks": list(self._seal().values())}

    def _limit(self) -> float:
        if not self._start_line:
            return ANSWER_TIMEOUT
        return min(member.attempt_limit() for member in self._members.values())

    def _deal(self, answer: Answer, may_post: bool = False) -> None:
        """Give each member its result. This can be repeated after a signal has interrupted it."""
        if self._lease.inherited():  # under gevent, the thread survives a fork
            return
        sent = self._entries or {}
        results = dict(zip(sent, answer.parts or [answer] * len(sent), strict=True))
        members = list(self._members.values())
        for index, member in enumerate(members):
            result = results.get(member, UNSENT)
            if member.take_result(self, result):
                continue
            if self.is_ordered:
                self._drop_later(members, index, results, has_parts=bool(answer.parts))
            member.go_on_alone(self, result, may_post)
            if self.is_ordered:
                return

    def _drop_later(self, members: list[Member], gap: int, results: dict[Member, Answer], has_parts: bool) -> None:
        """A caller must not wait for a key while it has a later one, or two callers could wait for each other."""
        later = members[gap + 1 :]
        for member in later:
            code = results.get(member, UNSENT).code
            member.drop(self, must_cancel=code != "not_tried" if has_parts else code in MAY_HOLD)
        members[gap].stand_between(members[:gap], later)
