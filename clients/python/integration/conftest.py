"""Tests with real databases, frameworks and application servers.

They need a cluster in TICKETING_URL, which `go test -tags e2e ./internal/test/pythontest -run Integration` starts.
"""

import os
import time
import uuid
from pathlib import Path

import pytest

from ticketing_locks import Locks

ROOT = Path(__file__).parents[3]
TIMEOUT = 120  # only a real failure reaches it on a busy machine


def eventually(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return result


@pytest.fixture(scope="session")
def locks():
    if "TICKETING_URL" not in os.environ:
        pytest.skip("needs a cluster in TICKETING_URL")
    return Locks()


@pytest.fixture
def key():
    return uuid.uuid4().hex
