"""What a rejected small request means for its locks lasts until they are renewed, whatever else fails meanwhile."""

from unittest.mock import Mock

import pytest

from ticketing_locks import _answer, _lease, _renewal, _renewer, _rescue, _values

LEASE = 250


class Client:
    """One sender, whose requests the test ends itself. The locks are numbered, the most urgent first."""

    def __init__(self, count: int) -> None:
        self.renewals: list[_renewal.Renewal] = []
        for number in range(count):
            lease = _lease.Lease(LEASE)
            lease.extend("key", _values.now() + LEASE / 2 + number)
            self.renewals.append(_renewal.Renewal("key", 1, lease, {}, {}, lambda answer: None))
        self._rescue = _rescue.Rescue()
        self._rescue.note_answer(4)  # allows requests of 16 locks
        self._request: list[_renewal.Renewal] = []

    def strand(self, *numbers: int) -> None:
        renewals = [self.renewals[number] for number in numbers]
        for _ in range(_renewal.MAX_FAILURES):
            _renewal.note_failed_batch(renewals, _values.now(), has_timed_out=False)
        self._rescue.add(renewals)

    def renew(self, number: int) -> None:
        answer = _answer.Answer("ok", "ok", valid_until=_values.now() + LEASE - 20 + number)
        self.renewals[number].take(answer, _values.now())

    def send(self) -> list[int]:
        self._request = self._rescue.take("sender", 1000)
        return [self.renewals.index(renewal) for renewal in self._request]

    def reject(self) -> None:
        self._rescue.give_back(self._request, was_rejected=True)

    def time_out(self) -> None:
        self._rescue.give_back(self._request, is_overdue=True)

    def end(self) -> None:
        """End the request without a rejection, as after a success, status 429 or `no_leader`."""
        self._rescue.give_back(self._request)


def test_a_lock_that_was_rejected_alone_stays_alone_and_behind_the_others() -> None:
    client = Client(3)
    client.strand(0)
    assert client.send() == [0]
    client.reject()
    for _ in range(2):
        assert client.send() == [0]
        client.end()

    client.strand(1, 2)
    assert client.send() == [1, 2]
    assert client.send() == [0]


def test_the_locks_of_a_rejected_request_stay_in_requests_of_a_quarter_of_its_size() -> None:
    client = Client(16)
    client.strand(*range(8, 16))
    assert len(client.send()) == 8
    client.reject()
    assert client.send() == [8, 9]
    client.end()

    client.strand(*range(8))
    assert client.send() == list(range(8))
    assert client.send() == [8, 9]


def test_a_rate_limit_costs_no_lock_its_turn_among_those_that_were_rejected_alone() -> None:
    """Otherwise a limit that passes every other request could pass only those of the key that the proxy rejects."""
    client = Client(2)
    client.strand(0)
    assert client.send() == [0]
    client.reject()
    client.strand(1)
    assert client.send() == [1]
    client.reject()

    for number in (0, 1, 0, 1):
        assert client.send() == [number]
        client.end()
        assert client.send() == [number]
        client.reject()


def test_a_timeout_costs_a_lock_its_turn_only_if_it_was_rejected_alone() -> None:
    client = Client(2)
    for number in (0, 1):
        client.strand(number)
        assert client.send() == [number]
        client.time_out()
        assert client.send() == [number]
        client.reject()

    for number in (0, 1, 0):
        assert client.send() == [number]
        client.time_out()


@pytest.mark.parametrize("moment", ["by its request", "while it waits", "while its request is under way"])
def test_a_lock_that_was_renewed_joins_the_others_again(moment: str) -> None:
    client = Client(2)
    client.strand(0)
    assert client.send() == [0]
    client.reject()

    if moment != "while it waits":
        assert client.send() == [0]
    client.renew(0)
    client.renew(1)
    if moment == "by its request":
        client.end()
    client.strand(0, 1)
    if moment == "while its request is under way":
        client.end()

    assert client.send() == [0, 1]
    assert client.send() == []


@pytest.mark.parametrize(
    ("code", "status", "has_timed_out", "was_rejected", "is_overdue"),
    [
        pytest.param("ok", 200, False, False, False, id="a success"),
        pytest.param("unknown", 502, False, True, False, id="an error page"),
        pytest.param("unknown", 0, False, True, False, id="a broken connection"),
        pytest.param("unknown", 0, True, False, True, id="a timeout"),
        pytest.param("unknown", 429, False, False, False, id="a rate limit"),
        pytest.param("no_leader", 503, False, False, False, id="no leader"),
        pytest.param("unauthorized", 401, False, False, False, id="a refused client token"),
        pytest.param("unreachable", 0, True, False, False, id="a timeout before the connection"),
    ],
)
def test_only_a_failure_that_may_depend_on_the_keys_counts_against_them(
    code: str, status: int, has_timed_out: bool, was_rejected: bool, is_overdue: bool
) -> None:
    renewals, renewer, sender = Client(1).renewals, Mock(), Mock()
    renewer._rescue.take.side_effect = [renewals, []]
    renewer._send_small_request.return_value = _answer.Answer(code, "", status=status)
    sender.request.has_timed_out = has_timed_out

    _renewer.Renewer._send_small(renewer, sender)

    renewer._rescue.give_back.assert_called_once_with(renewals, was_rejected, is_overdue)
