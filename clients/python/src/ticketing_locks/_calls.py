"""What the decorator needs to know about a call: its keys, and whether its work is complete."""

import asyncio
import concurrent.futures
import inspect
import logging
import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any, TypeVar

from ._values import checked_keys, key_for

log = logging.getLogger("ticketing_locks")

R = TypeVar("R")

Keys = str | Sequence[str]
KeyFunction = Callable[..., Keys]
KeysOfCall = Callable[[tuple[Any, ...], dict[str, Any]], Sequence[str]]


def keys_of_call(source: Sequence[str] | KeyFunction, function: Callable[..., object]) -> KeysOfCall:
    """Return a function that finds the keys for the arguments of a call."""
    if not callable(source):
        _warn_of_braces(source, function)
        return lambda args, kwargs: source

    call_source = with_arguments(source, function)

    def keys(args: tuple[Any, ...], kwargs: dict[str, Any]) -> Sequence[str]:
        names = call_source(args, kwargs)
        if isinstance(names, str):
            names = [names]
        if not isinstance(names, list | tuple | set | frozenset) or not all(isinstance(name, str) for name in names):
            raise TypeError(f"the key function must return a str or a list of them, not {type(names).__name__}")
        return checked_keys([key_for(name) for name in names])  # arguments can contain any text

    return keys


def with_arguments(
    source: Callable[..., R], function: Callable[..., object]
) -> Callable[[tuple[Any, ...], dict[str, Any]], R]:
    """Return a function that calls `source` with the arguments of a call that it names, or else with all."""
    wanted, offered = _signature(source), _signature(function)
    by_name = wanted and offered and all(_can_pass(name, wanted, offered) for name in wanted.parameters)

    def call(args: tuple[Any, ...], kwargs: dict[str, Any]) -> R:
        if by_name and wanted and offered:
            bound = offered.bind(*args, **kwargs)
            bound.apply_defaults()
            args, kwargs = (), {name: bound.arguments[name] for name in wanted.parameters}
        return source(*args, **kwargs)

    return call


def _signature(function: Callable[..., object]) -> inspect.Signature | None:
    try:
        return inspect.signature(function)
    except (TypeError, ValueError):  # some built-in functions have none
        return None


def _can_pass(name: str, wanted: inspect.Signature, offered: inspect.Signature) -> bool:
    kinds = (inspect.Parameter.POSITIONAL_OR_KEYWORD, inspect.Parameter.KEYWORD_ONLY)
    return wanted.parameters[name].kind in kinds and name in offered.parameters


def _warn_of_braces(keys: Sequence[str], function: Callable[..., object]) -> None:
    for key in keys:
        for name in re.findall(r"\{(\w+)", key):
            signature = _signature(function)
            if signature and name in signature.parameters:
                text = "lock %r: braces are part of the key, so all calls share it: pass lambda %s: f%r for one each"
                log.warning(text, key, name, key)


def check_complete(result: object) -> None:
    """Raise TypeError if a result would do its work after the release."""
    if asyncio.isfuture(result) or isinstance(result, concurrent.futures.Future):
        if result.done():
            return
        result.cancel()
        advice = "wait for its result before you return"
    elif inspect.iscoroutine(result):
        result.close()
        advice = "await it, or decorate the async function itself"
    elif _is_lazy(result):
        advice = "return a list, or use a with block inside a generator"
    elif _is_streaming_response(result):
        advice = "use a with block inside the generator of its content"
    else:
        return
    raise TypeError(f"the returned {type(result).__name__} would run after the release: {advice}")


def _is_lazy(result: object) -> bool:
    """Files and iterators of finished collections are harmless, so not every iterator counts."""
    if type(result) in (zip, enumerate):
        return any(map(_is_lazy, result.__reduce__()[1]))  # the iterators that it reads
    from_itertools = isinstance(result, Iterator) and type(result).__module__ == "itertools"
    is_generator = inspect.isgenerator(result) or inspect.isasyncgen(result)
    return is_generator or from_itertools or isinstance(result, map | filter)


def _is_streaming_response(result: object) -> bool:
    if not any(base.__name__.endswith("Response") for base in type(result).__mro__):
        return False
    fields = getattr(result, "__dict__", {})
    starlette = "body_iterator" in fields
    django = "_iterator" in fields and fields.get("file_to_stream") is None
    flask = _is_lazy(fields.get("response"))
    return starlette or django or flask
