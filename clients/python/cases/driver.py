"""The driver for the table of cases. clients/cases/README.md describes its commands."""

import asyncio
import gc
import math
import os
import queue
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from contextvars import ContextVar
from datetime import UTC, datetime

import ticketing_locks as tl

# The first class that fits names the end of a hold.
ENDS = [
    (tl.Stopped, "stopped"),
    (tl.LockLost, "lost"),
    ((ArithmeticError, TimeoutError), "failed"),
    (asyncio.CancelledError, "cancelled"),
    (tl.Paused, "paused"),
    (tl.AlreadyDone, "done"),
    (tl.PeriodOver, "period-over"),
    (tl.Held, "held"),
    (tl.Nested, "nested"),
    (tl.Unavailable, "unavailable"),
    (tl.Unconfirmed, "unconfirmed"),
    (ValueError, "invalid"),
]
NUMBERS = {name: name for name in ("lease", "wait", "slots", "cooldown", "minimum")} | {"period": "once_per"}
FAILURES = {"fail": ArithmeticError, "panic": ArithmeticError, "timeout": TimeoutError}

loop = asyncio.new_event_loop()
actors = {}
clients: dict[str | None, tl.Locks] = {}
trace: ContextVar[str | None] = ContextVar("trace", default=None)


def client(file: str | None) -> tl.Locks:
    """Return the same client for a file, even to simultaneous first calls."""
    return clients.get(file) or clients.setdefault(file, tl.Locks(client_file=file, traceparent=trace.get))


def maximum_of(words):
    return next((int(word.removeprefix("maximum=")) for word in words if word.startswith("maximum=")), None)


def call_of(keys, *words, lead=None):
    """Call the library, and return its hold, its handle, or the coroutine of an async call."""
    given = dict(word.split("=", 1) for word in words)
    options = {name: int(given[word]) for word, name in NUMBERS.items() if word in given}
    options |= {name: True for name in ("shared", "job", "again", "stoppable") if name in given}
    if "every-call" in given:
        options["every_call"] = True
    if given.get("period") == "604800":
        options["once_per"] = "week"
    if "schedule" in given:
        options["schedule"] = given["schedule"].replace("_", " ")
    if "at" in given:
        options["scheduled_at"] = datetime.fromtimestamp(int(given["at"]), UTC)
    if "schedule" in given or "period" in given:
        options["zone"] = "UTC"
    trace.set(given.get("trace"))
    locks = client(given.get("client"))
    maximum = maximum_of(words)

    async def acquire():
        return await locks.acquire_async(keys.split(","), maximum=maximum, **options)

    if lead:
        elect = locks.elect_async if given["form"] == "async" else locks.elect
        return elect(keys.split(","), lead, maximum=maximum, **options)
    if given["form"] == "handle-async":
        return acquire()
    if given["form"] == "handle":
        return locks.acquire(keys.split(","), maximum=maximum, **options)
    return locks.hold(keys.split(","), maximum=maximum, **options)


def release_in_another_thread(handle):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(handle.release).result()


def end_of(error):
    if isinstance(error, tl.Rejected) and error.code in ("unauthorized", "dropped", "invalid"):
        return error.code
    word = next((word for kind, word in ENDS if isinstance(error, kind)), f"error {error!r}")
    if isinstance(error, tl.Held | tl.PeriodOver) and error.holder is not None:
        return f"{word} {error.holder_count} {round(error.held_for * 1000)} x{error.holder.encode().hex()} {error}"
    return f"{word} {error}" if word in ("lost", "unavailable") else word


class Actor:
    def __init__(self, name):
        self.name, self.lock, self.has_forgotten = name, None, False

    def say(self, *words):
        os.write(1, (" ".join(map(str, [self.name, *words])) + "\n").encode())

    def begin_work(self, lock, keys):
        self.lock = lock
        tokens = ",".join(str(lock.tokens[key]) for key in keys.split(","))
        self.say("held", tokens, int(lock.tick.timestamp()) if lock.tick else "-")

    @contextmanager
    def reporting_release(self):
        try:
            yield
        except tl.LockLost:
            self.say("released lost")
        else:
            self.say("released ok")

    def end_normally(self):
        if self.has_forgotten:
            gc.collect()
        self.say("end ok")

    def obey(self, lock, command, request):
        if command == "extend":
            lock.extend(maximum_of(request))
            self.say("extended")
            return
        if command in FAILURES:
            raise FAILURES[command]("the work failed")
        lock.check()
        self.say("valid")


class Thread(Actor):
    """The forms "with", "handle" and "scheduler", and transactions."""

    def start(self, function, words):
        self.commands = queue.SimpleQueue()
        threading.Thread(target=function, args=(self, words), daemon=True).start()

    def send(self, words):
        if words == ["cancel"]:
            self.say("unsupported")
        else:
            self.commands.put(words)

    def hold(self, words):
        try:
            if "form=handle" in words:
                self.use_handle(call_of(*words[1:]), words)
            elif "elect=true" in words:
                call_of(*words[1:], lead=lambda lock: self.work(lock, words))
            elif "form=scheduler" in words:
                call_of(*words[1:]).for_scheduler(lambda: self.work(tl.current_lock(), words))()
            else:
                with call_of(*words[1:]) as lock:
                    self.work(lock, words)
        except Exception as error:
            self.say("end", end_of(error))
        else:
            self.end_normally()

    def use_handle(self, handle, request):
        try:
            self.work(handle, request)
        finally:
            if self.lock:
                release_in_another_thread(handle)

    def work(self, lock, request):
        self.begin_work(lock, request[1])
        for words in iter(self.commands.get, ["return"]):
            if words[0] == "hold":
                self.hold(words)
            elif words[0] == "await":
                lock.sleep(math.inf)
            elif words[0] == "release":
                with self.reporting_release():
                    release_in_another_thread(lock)
            elif words[0] == "forget":
                self.lock, self.has_forgotten = None, True
                return
            else:
                self.obey(lock, words[0], request)

    def transact(self, words):
        import transactions  # the cases of holds need no database driver

        transactions.run(self, words, loop, lambda name: actors[name].lock)


class Task(Actor):
    """The forms "async" and "handle-async"."""

    def start(self, words):
        self.commands, self.cancellation = asyncio.Queue(), None
        self.call(lambda: setattr(self, "task", loop.create_task(self.hold(words))))

    def call(self, function):
        async def run():
            function()

        asyncio.run_coroutine_threadsafe(run(), loop).result()

    def send(self, words):
        self.call(self.task.cancel if words == ["cancel"] else lambda: self.commands.put_nowait(words))

    async def hold(self, words):
        try:
            if "form=handle-async" in words:
                await self.use_handle(await call_of(*words[1:]), words)
            elif "elect=true" in words:
                await call_of(*words[1:], lead=lambda lock: self.lead(lock, words))
            else:
                async with call_of(*words[1:]) as lock:
                    await self.work(lock, words)
        except (Exception, asyncio.CancelledError) as error:
            self.say("end", end_of(error))
        else:
            self.end_normally()

    async def lead(self, lock, request):
        self.cancellation = None  # of an earlier term
        await self.work(lock, request)

    async def use_handle(self, handle, request):
        try:
            await self.work(handle, request)
        finally:
            if self.lock:
                await asyncio.create_task(handle.release_async())

    async def work(self, lock, request):
        self.begin_work(lock, request[1])
        while (words := await self.next_command()) != ["return"]:
            if words[0] == "hold":
                await self.hold(words)
            elif words[0] == "await":
                await self.await_cancellation(lock)
            elif words[0] == "release":
                with self.reporting_release():
                    await asyncio.create_task(lock.release_async())
            elif words[0] == "forget":
                self.lock, self.has_forgotten = None, True
                return
            else:
                self.obey(lock, words[0], request)

    async def next_command(self):
        while True:
            try:
                return await self.commands.get()
            except asyncio.CancelledError as error:
                self.cancellation = error

    async def await_cancellation(self, lock):
        if isinstance(lock, tl.Handle):
            await lock.cancel_on_end(loop.create_future())
        if self.cancellation:
            raise self.cancellation
        await asyncio.Event().wait()


threading.Thread(target=loop.run_forever, daemon=True).start()
for line in sys.stdin:
    name, *words = line.rstrip("\n").split(" ")
    if name in actors:
        actors[name].send(words)
    elif "form=async" in words or "form=handle-async" in words:
        actors[name] = Task(name)
        actors[name].start(words)
    elif words[0] in ("hold", "begin", "connect"):
        actors[name] = Thread(name)
        actors[name].start(Thread.hold if words[0] == "hold" else Thread.transact, words)
os._exit(0)
