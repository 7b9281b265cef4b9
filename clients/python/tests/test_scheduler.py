"""What the table of cases doesn't cover of jobs in schedulers and task queues."""

import json
from datetime import datetime, timedelta, timezone

import pytest
from conftest import ROOT, fails

from ticketing_locks._next_tick import shortest_gap


def test_the_shortest_gaps_are_those_of_the_server():
    cases = json.loads((ROOT / "internal/calendar/schedule/testdata/shortest_gaps.json").read_text())
    assert [shortest_gap(case["schedule"]) for case in cases] == [case["minutes"] for case in cases]


def test_tasks_for_two_periods_both_run_in_one(locks, key):
    hold = locks.hold(key, once_per="day", zone="UTC", scheduled_at=lambda due: due)
    task = hold.or_skip(lambda name, due: name)
    today = datetime.now(timezone.utc)
    assert [task("a", today - timedelta(days=1)), task("b", today), task("c", today)] == ["a", "b", None]
    pytest.raises(TypeError, task, "d", "today").match("datetime")
    fails(TypeError, hold, "decorator")


@pytest.mark.parametrize("options", [{"keys": lambda: 1 / 0}, {"scheduled_at": lambda: 1 / 0}])
def test_a_failed_function_for_an_option_does_not_end_the_schedule(locks, key, caplog, options):
    hold = locks.hold(options.get("keys", key), once_per="day", scheduled_at=options.get("scheduled_at"))

    def report():
        return "ran"

    assert hold.for_scheduler(report)() is None
    assert "the job 'report' did not run: division by zero" in caplog.text
    pytest.raises(ZeroDivisionError, hold.or_skip(report))
