"""What the table of cases doesn't cover of jobs in schedulers and task queues."""

import json
from datetime import UTC, datetime, timedelta

import pytest
from conftest import ROOT, fails

from ticketing_locks._next_tick import shortest_gap


def test_the_shortest_gaps_are_those_of_the_server():
    cases = json.loads((ROOT / "internal/schedule/testdata/shortest_gaps.json").read_text())
    assert [shortest_gap(case["schedule"]) for case in cases] == [case["minutes"] for case in cases]


def test_tasks_for_two_periods_both_run_in_one(locks, key):
    hold = locks.hold(key, once_per="day", zone="UTC", scheduled_at=lambda due: due)
    task = hold.or_skip(lambda name, due: name)
    today = datetime.now(UTC)
    assert [task("a", today - timedelta(days=1)), task("b", today), task("c", today)] == ["a", "b", None]
    pytest.raises(TypeError, task, "d", "today").match("datetime")
    fails(TypeError, hold, "decorator")
