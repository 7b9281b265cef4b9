"""FastAPI under uvicorn, with two instances."""

import http.client
import time
from contextlib import closing

import pytest
from applications import Application, answers, take_away
from conftest import TIMEOUT, eventually
from databases import Database


@pytest.fixture(scope="module")
def shop(locks, tmp_path_factory):
    directory = tmp_path_factory.mktemp("fastapi")
    with (
        closing(Database("postgresql", directory)) as db,
        Application(directory, DATABASE_URL=db.url("asyncpg")) as shop,
    ):
        shop.db, shop.ports = db, [shop.serve("uvicorn --no-access-log --fd {} fastapi_shop:app") for _ in range(2)]
        yield shop


def test_all_forms_of_a_hold_exclude_each_other(shop, key):
    paths = [f"/orders/{key}/{action}" for action in ("ship", "pack", "bill")] * 5
    requests = [shop.post(port, path) for path in paths for port in shop.ports]
    assert len({answer["token"] for answer in answers(requests)}) == 30
    shop.assert_one_at_a_time(key, 30)


def test_more_waiters_than_threads_are_all_answered(shop, locks, key):
    port = shop.ports[0]
    with locks.hold(f"order-{key}"):
        requests = [shop.post(port, f"/orders/{key}/pack") for _ in range(60)]
        answers([shop.post(port, f"/orders/other-{key}/pack")])
    answers(requests)
    shop.assert_one_at_a_time(key, 60)


def test_an_endpoint_sees_the_lock_of_an_asynchronous_dependency(shop, key):
    assert answers([shop.post(shop.ports[0], f"/orders/{key}/key")]) == [f"order-{key}"]


@pytest.mark.parametrize("action", ["ship", "pack", "bill"])
def test_a_loss_is_not_answered_with_200(shop, locks, key, action):
    request, _ = shop.hang(key, lambda: shop.post(shop.ports[0], f"/orders/{key}/{action}"))
    take_away(locks, f"order-{key}")
    shop.resume(key)
    status, body = request.result()
    assert (status, key in body) == (503, True)


def test_a_loss_cancels_an_endpoint_that_hangs(shop, locks, key):
    request, _ = shop.hang(key, lambda: shop.post(shop.ports[0], f"/orders/{key}/ship"))
    take_away(locks, f"order-{key}")
    assert request.result()[0] == 503
    shop.assert_one_at_a_time(key, 1)


def test_a_loss_breaks_a_stream_off(shop, locks, key):
    stream = shop.post(shop.ports[0], f"/orders/{key}/export")
    eventually(lambda: shop.calls(key))
    take_away(locks, f"order-{key}")
    pytest.raises(http.client.IncompleteRead, stream.result, TIMEOUT)
    eventually(lambda: f"LockLost: lock 'order-{key}'" in shop.log())


def test_a_stream_that_would_outlast_its_lock_never_starts(shop, key):
    assert shop.post(shop.ports[0], f"/orders/{key}/export-after-release").result(TIMEOUT)[0] == 500
    assert not shop.calls(key)
    eventually(lambda: "TypeError" in shop.log())


def test_no_deposit_is_lost_and_a_paused_holder_cannot_write(shop, locks):
    answers([shop.post(port, "/wallets/1/deposit") for port in shop.ports * 10])
    shop.assert_one_at_a_time(1, 20)

    paused, _ = shop.hang(1, lambda: shop.post(shop.ports[0], "/wallets/1/deposit"))
    take_away(locks, "wallet-1")
    answers([shop.post(shop.ports[1], "/wallets/1/deposit")])
    shop.resume(1)
    assert paused.result()[0] == 503
    assert shop.db.balance() == 21


def start_instance(app):
    """Start the recipe for one active instance, and return its process when it answers requests."""
    answers([app.post(app.serve("uvicorn --fd {} fastapi_leader:app"), "/")])
    return app.processes[-1]


def stop(process):
    process.terminate()
    process.wait(TIMEOUT)


def test_a_rolling_update_moves_the_background_task_to_the_new_instance(locks, tmp_path):
    with Application(tmp_path) as app:
        old = start_instance(app)
        eventually(lambda: app.calls("outbox"))
        standby, new = start_instance(app), start_instance(app)
        stop(standby)
        assert app.calls("outbox") == [("begin", old.pid)]

        stop(old)
        eventually(lambda: len(app.calls("outbox")) == 3)
        stop(new)
        assert app.calls("outbox") == [("begin", old.pid), ("end", old.pid), ("begin", new.pid), ("end", new.pid)]
        assert not locks.holders("outbox")


def test_an_instance_competes_again_once_the_task_that_lost_its_lock_has_ended(locks, tmp_path):
    with Application(tmp_path) as app:
        instance = start_instance(app)
        eventually(lambda: app.calls("outbox"))
        app.hang("clean-up", lambda: take_away(locks, "outbox"))
        time.sleep(1.5)  # longer than the pause before a new campaign
        assert not locks.holders("outbox")

        app.resume("clean-up")
        eventually(lambda: len(app.calls("outbox")) == 3)
        stop(instance)
        app.assert_one_at_a_time("outbox", 2)
