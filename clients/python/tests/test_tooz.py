import inspect
import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest
import tooz
from conftest import post, refuse
from tooz import coordination

from ticketing_locks import key_for


@pytest.fixture
def coordinator(proxy):
    driver = coordination.get_coordinator(f"ticketing://{proxy.address}?prefix=app/&lock_timeout=250", b"member")
    driver.start()
    yield driver
    driver.stop()


def test_a_client_file_names_the_servers(server, tmp_path, key):
    (tmp_path / "client.json").write_text(json.dumps({"format": 1, "urls": [server]}))
    driver = coordination.get_coordinator(f"ticketing://?client_file={tmp_path}/client.json", b"member")
    with driver.get_lock(key):
        assert post(server, "acquire", key=key)[0] == 409


def test_the_lock_tests_of_tooz(server, monkeypatch):
    monkeypatch.setenv("TOOZ_TEST_URL", f"ticketing://{server}")
    loader, result = unittest.TestLoader(), unittest.TestResult()
    loader.testNamePatterns = ["*lock*"]
    loader.loadTestsFromName("tooz.tests.test_coordination.TestAPI").run(result)
    assert result.failures + result.errors == []
    assert result.testsRun == 27
    # The holder of a broken lock would still trust its lease.
    assert {test.id().rpartition(".")[2]: reason for test, reason in result.skipped} == {
        "test_get_lock_release_broken": "only an operator can release another client's lock"
    }


def test_every_call_about_groups_and_elections_is_refused(coordinator):
    supported = {"start", "stop", "heartbeat", "get_lock"}
    methods = dict(inspect.getmembers(coordination.CoordinationDriver, inspect.isfunction))
    others = {name for name in methods if not name.startswith("_")} - supported
    assert {"watch_join_group", "unwatch_leave_group", "watch_elected_as_leader", "run_watchers"} <= others
    for name in others:
        _, *parameters = inspect.signature(methods[name]).parameters
        with pytest.raises(tooz.NotImplemented):
            getattr(coordinator, name)(**dict.fromkeys(parameters, mock.Mock()))


def test_operators_are_not_told_that_a_lock_can_be_stopped(coordinator, proxy, key):
    with coordinator.get_lock(key):
        assert "stoppable" not in proxy.sent("acquire")[0]


def test_names_are_mapped_and_stop_releases(coordinator, locks):
    lock, key = coordinator.get_lock(b"a \xff"), key_for(b"app/a \xff")
    assert lock.acquire() and lock.is_still_owner() and locks.holders(key)
    assert not lock.acquire(blocking=0.01) and not lock.acquire(timeout=0.01)
    coordinator.stop()
    coordinator.start()
    assert not lock.is_still_owner() and not locks.holders(key) and not lock.release()


def test_an_outage_is_not_a_held_lock(coordinator, proxy, key):
    proxy.always["acquire"] = refuse(503, "no_leader")
    pytest.raises(coordination.ToozConnectionError, coordinator.get_lock(key).acquire, 0.01)


def test_a_block_never_releases_the_next_holder(coordinator, server, locks, key):
    lock = coordinator.get_lock(key)
    with ThreadPoolExecutor(1) as thread:
        with pytest.raises(tooz.ToozError, match="lost"), lock:
            post(server, "release", key="app/" + key, token=str(locks.holders("app/" + key)[0].token))
            assert thread.submit(lock.acquire).result()
        assert thread.submit(lock.release).result()
        with lock:
            assert lock.release() and thread.submit(lock.acquire).result()
        assert lock.release()


def test_a_failed_block_names_the_holder(coordinator, server, key):
    post(server, "acquire", key=f"app/{key}", name="web-3")
    with pytest.raises(coordination.LockAcquireFailed, match='"web-3" has held it for') as caught:
        coordinator.get_lock(key).__enter__(blocking=False)
    assert caught.value.__cause__.holder == "web-3"
