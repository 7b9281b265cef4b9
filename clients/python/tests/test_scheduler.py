"""What the table of cases doesn't cover of jobs in schedulers and task queues."""

import json
from datetime import datetime, timedelta, timezone

import pytest
from conftest import ROOT, eventually, fails, refuse

from ticketing_locks import Unconfirmed, _claim, _tenure
from ticketing_locks._gap import shortest_gap


def test_the_shortest_gaps_are_those_of_the_server():
    cases = json.loads((ROOT / "core/calendar/schedule/testdata/shortest_gaps.json").read_text())
    assert [shortest_gap(case["schedule"]) for case in cases] == [case["minutes"] for case in cases]


def test_the_default_leases_are_those_of_the_other_libraries(locks):
    for case in json.loads((ROOT / "clients/testdata/default-leases.json").read_text()):
        period = "week" if case.get("period") == 604800 else case.get("period")
        tenure = locks.hold("k", schedule=case.get("schedule"), once_per=period)._prepare()
        assert tenure.lease.length == case["lease"], case
        assert tenure.lease.renewal_interval() < 5


@pytest.mark.parametrize("options", [{"once_per": "week"}, {"cooldown": 3600}])
def test_a_success_is_reported_for_longer_than_other_releases(proxy, key, monkeypatch, options):
    monkeypatch.setattr(_claim, "RELEASE_RETRIES", 0)
    monkeypatch.setattr(_tenure, "REPORT_WAIT", 0.05)
    monkeypatch.setattr(_tenure, "RELEASE_WAIT", 0.05)
    proxy.always["release"] = refuse(503, "busy")
    pytest.raises(Unconfirmed, proxy.locks.hold(key, **options)(list))
    eventually(lambda: len(proxy.sent("release")) > 2)
    del proxy.always["release"]
    eventually(lambda: not proxy.locks.holders(key))
    assert proxy.locks.hold(key, wait=0, **options).or_skip(pytest.fail)() is None


@pytest.mark.parametrize("name", ["cooldown", "minimum"])
def test_a_rest_below_a_second_is_no_guard(locks, name):
    error = pytest.raises(ValueError, locks.hold("a", **{name: 0.06}).for_scheduler, list)
    error.match(f"invalid {name} 0.06: use 1 to 604800 seconds")
    for guard in [{"once_per": "day"}, {"every_call": True}, {"minimum" if name == "cooldown" else "cooldown": 1}]:
        assert locks.hold("a", **{name: 0.06}, **guard).for_scheduler(list)


def test_a_late_success_is_confirmed_but_starts_no_cooldown(proxy, key):
    proxy.always["release"] = lambda send: (200, b'{"released": true, "late": true}')
    assert proxy.locks.hold(key, once_per="week")(list)() == []
    pytest.raises(Unconfirmed, proxy.locks.hold(key + "/2", cooldown=60)(list)).match("no cooldown has started")


def test_a_late_report_does_not_prolong_its_cooldown(proxy, key, monkeypatch):
    def take_ten_minutes(send):
        clock = _claim.now
        monkeypatch.setattr(_claim, "now", lambda: clock() + 630)
        return refuse(503, "busy")(send)

    def refuse_first(send):
        proxy.once["release"] = take_ten_minutes
        return refuse(503, "busy")(send)

    proxy.once["release"] = refuse_first
    proxy.locks.hold(key, cooldown=3600)(list)()
    assert [body["cooldown"] for body in proxy.sent("release")] == ["3600000ms", "3600000ms", "3000000ms"]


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
