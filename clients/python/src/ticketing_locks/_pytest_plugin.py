"""The fixture for pytest, which finds this module through the package's entry point."""

from collections.abc import Iterator

import pytest

from .testing import FakeServer


@pytest.fixture
def fake_locks() -> Iterator[FakeServer]:
    """Let every `Locks` use a server in memory during the test. `fake_locks.lose(key)` takes a lock away."""
    with FakeServer() as server:
        yield server
