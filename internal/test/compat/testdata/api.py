"""Prints the public API of the Python library in the directory of the argument, one fact on each line."""

import dataclasses
import dis
import importlib
import inspect
import pkgutil
import sys
import tomllib
from pathlib import Path

# Only the library creates these objects.
NO_CONSTRUCTOR = {"Hold", "Lock"}
PROTOCOLS = {"__init__", "__call__", "__enter__", "__exit__", "__aenter__", "__aexit__"}


class Absent(type):
    """Stands for tooz and everything in it, so that the driver loads without it."""

    def __getattr__(cls, name):
        if name.startswith("_") or not cls.__module__.startswith("tooz"):
            raise AttributeError(name)
        return Absent(name, (), {"__module__": "tooz"})


def is_ours(value):
    return getattr(value, "__module__", "").startswith("ticketing_locks")


def function(name, value):
    print("function", name)
    print("async" if inspect.iscoroutinefunction(value) else "sync", name)
    if name.endswith("exit__"):  # only Python calls it
        return
    for position, p in enumerate(inspect.signature(value).parameters.values()):
        if p.name == "self":
            continue
        if p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD):
            print("variadic", name, p.kind.name)
            continue
        if p.kind != p.KEYWORD_ONLY:
            print("position", name, p.name, position)
        if p.kind != p.POSITIONAL_ONLY:
            print("keyword", name, p.name)
        if p.default is p.empty:
            print("required", name, p.name)
        else:
            print("default", name, p.name, "callable" if callable(p.default) else repr(p.default))


def attributes(cls):
    """Return the names that the constructors of a class assign, and its fields."""
    names = [field.name for field in dataclasses.fields(cls)] if dataclasses.is_dataclass(cls) else []
    for base in filter(is_ours, cls.__mro__):
        if inspect.isfunction(base.__init__):
            names += [i.argval for i in dis.get_instructions(base.__init__) if i.opname == "STORE_ATTR"]
    return [name for name in names if not name.startswith("_")]


def members(name, cls):
    print("class", name)
    for base in cls.__mro__[1:]:
        if not base.__name__.startswith("_"):
            print("base", name, base.__name__)
    for attribute in attributes(cls):
        print("attribute", f"{name}.{attribute}")
    for member in {member for base in filter(is_ours, cls.__mro__) for member in vars(base)}:
        private = member.startswith("_") and member not in PROTOCOLS
        internal = member == "__init__" and (cls.__name__ in NO_CONSTRUCTOR or getattr(cls, "_is_protocol", False))
        if private or internal:
            continue
        value = getattr(cls, member)
        if callable(value):
            function(f"{name}.{member}", value)
        else:
            print("attribute", f"{name}.{member}")


def module(name):
    loaded = importlib.import_module(name)
    own = [n for n, value in vars(loaded).items() if getattr(value, "__module__", "") == name and n[0] != "_"]
    for export in getattr(loaded, "__all__", own):
        value = getattr(loaded, export)
        describe = members if inspect.isclass(value) else function
        describe(f"{name}.{export}", value)


root = Path(sys.argv[1])
sys.path.insert(0, str(root / "src"))
sys.modules["tooz"] = Absent("tooz", (), {"__module__": "tooz"})

module("ticketing_locks")
for found in pkgutil.iter_modules([str(root / "src/ticketing_locks")]):
    if not found.name.startswith("_"):
        module(f"ticketing_locks.{found.name}")

project = tomllib.loads((root / "pyproject.toml").read_text())["project"]
print("distribution", project["name"])
for extra in project["optional-dependencies"]:
    print("extra", extra)
for group, points in project["entry-points"].items():
    for point in points:
        print("entry-point", group, point)
