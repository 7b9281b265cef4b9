"""Flask under gunicorn, which loads the application before gevent patches the standard library."""

import os

import pytest
from applications import Application, answers, take_away
from conftest import eventually


@pytest.fixture(scope="module")
def stock(locks, tmp_path_factory):
    system_cas = {"TICKETING_CA": "", "SSL_CERT_FILE": os.environ["TICKETING_CA"]}
    with Application(tmp_path_factory.mktemp("gevent"), **system_cas) as stock:
        command = "gunicorn --preload --worker-class gevent --workers 2 --timeout 0 --bind fd://{} flask_stock:app"
        stock.ports = [stock.serve(command) for _ in range(2)]
        yield stock


def test_greenlets_and_processes_exclude_each_other(stock, key):
    requests = [stock.post(port, f"/items/{key}/reserve") for port in stock.ports * 20]
    assert len({answer["token"] for answer in answers(requests)}) == 40
    stock.assert_one_at_a_time(key, 40)


def test_a_loss_is_not_answered_with_200(stock, locks, key):
    request, _ = stock.hang(key, lambda: stock.post(stock.ports[0], f"/items/{key}/reserve"))
    answers([stock.post(stock.ports[0], f"/items/other-{key}/reserve") for _ in range(4)])
    take_away(locks, f"item-{key}")
    stock.resume(key)
    assert request.result()[0] == 503


def test_a_renewal_notices_a_loss_while_the_greenlet_works(stock, locks, key):
    request, _ = stock.hang(key, lambda: stock.post(stock.ports[0], f"/items/{key}/reserve"))
    take_away(locks, f"item-{key}")
    eventually(lambda: f"'item-{key}'" in stock.log())
    stock.resume(key)
    assert request.result()[0] == 503
