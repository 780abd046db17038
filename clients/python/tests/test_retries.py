"""Lost requests, lost answers and refusals: nothing is written twice, and a doubt is reported."""

import os
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from email.utils import formatdate

import pytest

import blockdb
from blockdb import Client, _wire
from conftest import Clock
from support import Asked, Proxy, Reply, Server, found, problem, reserve_port, wait_until


def ids(proxy: Proxy) -> list[str | None]:
    return [asked.headers.get("Idempotency-Key") for asked in proxy.seen("/batch")]


def test_a_write_is_repeated_under_one_id(proxied: Client, proxy: Proxy, table: str) -> None:
    proxy.first("/batch", proxy.lose_answer, None, problem(504, "Timeout"), problem(500, "Internal"))
    assert proxied.put("k", "v", table=table).existing
    assert ids(proxy)[0]
    assert ids(proxy) == ids(proxy)[:1] * 5
    proxy.first("/batch", proxy.lose_answer)
    proxied.delete("k", table=table)
    assert [entry.deleted for entry in proxied.history("k", table=table)] == [False, True]


def test_only_plain_puts_to_write_once_tables_have_no_id(proxied: Client, proxy: Proxy, name: str) -> None:
    proxied.put(name, "v")
    proxied.put(name + "+", "v", if_absent=True)
    proxied.put(name, "v", request_id=name)
    for key in "abc":  # Before the first one the table does not exist, and could still become versioned.
        proxied.put(key, "v", table=name)
    assert [bool(sent) for sent in ids(proxy)] == [False, True, True, True, False, False]
    assert ids(proxy)[2] == name
    assert len(proxy.seen("/tables")) == 2


def test_an_unknown_outcome_can_be_settled_with_its_id(proxied: Client, proxy: Proxy, db: Client, table: str) -> None:
    proxy.rules["/batch"] = proxy.lose_answer
    with pytest.raises(blockdb.OutcomeUnknownError) as unknown:
        proxied.put("k", "v", table=table)
    assert not unknown.value.retry_safe
    request_id = unknown.value.request_id
    with pytest.raises(blockdb.OutcomeUnknownError) as unknown:
        proxied.put("k", "v", table=table, request_id=request_id)
    assert unknown.value.retry_safe
    assert db.put("k", "v", table=table, request_id=request_id).existing
    assert len(list(db.history("k", table=table))) == 1


FOREIGN = Reply(503, b"<h1>busy</h1>", "text/html")


@pytest.mark.parametrize(
    ("reply", "read_again", "write_again", "in_doubt"),
    [
        (None, True, True, True),
        (problem(408, "Timeout"), True, True, False),
        (problem(429, "RateLimited"), True, True, False),
        (problem(503, "NoLeader"), True, True, False),
        (FOREIGN, True, True, True),
        (replace(FOREIGN, status=502), True, True, True),
        (problem(504, "Timeout", retry_safe=True), True, True, True),
        (problem(504, "Timeout", retry_safe=False), True, False, True),
        (problem(500, "Internal"), False, True, True),
        (problem(507, "DiskFull"), False, False, False),
        (problem(400, "InvalidRequest"), False, False, False),
        (problem(401, "Unauthorized"), False, False, False),
        (problem(404, "NotFound", reason="NO_SUCH_PATH"), False, False, False),
        (replace(FOREIGN, status=404), False, False, True),
        (replace(FOREIGN, status=520), True, True, True),
        (replace(FOREIGN, status=429), True, True, True),
        (replace(problem(400, "InvalidRequest"), status=409), False, False, True),
        (problem(409, "DuplicateKey").changed("urn:blockdb", "urn:gateway"), False, False, True),
        (replace(FOREIGN, status=200), True, True, True),
        (Reply(307, headers={"Location": "/elsewhere"}), True, True, True),
        (Reply(body=b'{"success":false}'), True, True, True),
        (Reply(body=b'{"success":true,"sequence_number":"1"}'), True, True, True),
        (Reply(body=b"[" * 100000), True, True, True),
        (Reply(headers={"Content-Length": "100"}, stream=[b"{}"]), True, True, True),
    ],
)
def test_what_is_repeated(
    proxied: Client, proxy: Proxy, reply: Reply | None, read_again: bool, write_again: bool, in_doubt: bool
) -> None:
    proxy.rules[""] = lambda asked: reply
    with pytest.raises(blockdb.Error) as read:
        proxied.get("k", verify=False)
    assert not isinstance(read.value, blockdb.OutcomeUnknownError)
    assert (len(proxy.seen("/get")) > 1) == read_again
    with pytest.raises(blockdb.Error) as write:
        proxied.put("k", "v")
    assert isinstance(write.value, blockdb.OutcomeUnknownError) == in_doubt
    assert (len(proxy.seen("/batch")) > 1) == write_again
    assert write.value.code == read.value.code
    assert write.value.retry_safe == (reply is None or b'"retry_safe": false' not in reply.body)
    assert not proxy.seen("elsewhere")


def test_pauses_grow_and_end(proxy: Proxy, clock: Clock) -> None:
    proxy.rules[""] = lambda asked: problem(503, "NotReady")
    with Client(proxy.url, retry_for=10) as db, pytest.raises(blockdb.RefusedError):
        db.get("k")
    for number, pause in enumerate(clock.pauses):
        assert 0.5 <= pause / min(0.05 * 2**number, 2) <= 1
    assert 8 < clock.now <= 10


def test_retry_after_is_obeyed(proxied: Client, proxy: Proxy, clock: Clock, name: str) -> None:
    proxy.first("/batch", replace(problem(429, "RateLimited"), headers={"Retry-After": "1"}))
    proxied.put(name, "v")
    for too_long in ("3600", formatdate(2**33, usegmt=True)):
        proxy.first("/batch", replace(problem(429, "RateLimited"), headers={"Retry-After": too_long}))
        with pytest.raises(blockdb.RefusedError) as refused:
            proxied.put(name, "v")
        assert refused.value.retry_after >= 3600
    assert clock.pauses == [1]


def test_only_the_ledger_can_settle_an_earlier_attempt(proxied: Client, proxy: Proxy, table: str, name: str) -> None:
    proxy.first("/batch", None, problem(403, "Forbidden"))
    with pytest.raises(blockdb.OutcomeUnknownError):
        proxied.put("k", "v", table=table)
    proxy.first("/batch", None)
    with pytest.raises(blockdb.ConflictError):
        proxied.put("k", "v", table=table, if_sequence=1)
    proxied.put(name, "1")
    proxy.first("/batch", None)
    with pytest.raises(blockdb.DuplicateKeyError):
        proxied.put(name, "2")
    # A caller who may not read gets this refusal also for its own earlier attempt.
    proxy.first("/batch", None)
    proxy.first("/get", problem(403, "Forbidden"))
    with pytest.raises(blockdb.OutcomeUnknownError):
        proxied.put(name, "2")


def test_the_next_address_is_asked(server: Server, proxy: Proxy, clock: Clock, name: str) -> None:
    proxy.rules[""] = lambda asked: problem(503, "NoLeader")
    with reserve_port() as reserved:
        dead = f"http://127.0.0.1:{reserved.getsockname()[1]}"
        with Client(dead, retry_for=1) as db, pytest.raises(blockdb.ConnectError):
            db.put(name, "v")
        with Client([dead, proxy.url, server.url + "/"]) as db:
            db.put(name, "v")
            assert found(db.get(name)).text == "v"
    assert len(proxy.asked) == 1


def test_a_wrong_path_does_not_make_a_key_absent(server: Server) -> None:
    with Client(server.url + "/api/wrong") as db, pytest.raises(blockdb.RefusedError, match="404") as refused:
        db.get("k")
    assert (type(refused.value), refused.value.code) == (blockdb.RefusedError, None)


def test_a_renewed_token_is_tried_once(proxy: Proxy) -> None:
    proxy.rules[""] = lambda asked: problem(401, "Unauthorized")
    with Client(proxy.url, token=lambda: f"t{len(proxy.asked)}") as db, pytest.raises(blockdb.UnauthorizedError):
        db.get("k")
    assert [asked.headers["Authorization"] for asked in proxy.asked] == ["Bearer t0", "Bearer t1"]


def test_answers_that_never_end(proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    def drip() -> Iterator[bytes]:
        while not proxy.ended.wait(0.01):
            yield b" "

    proxy.first("table=silent", proxy.hang)
    proxy.first("table=slow", Reply(stream=drip()))
    proxy.first("table=long", Reply(body=bytes(2001)))
    with Client(proxy.url, timeout=0.1, retry_for=0) as db:
        for table in ("silent", "slow"):
            with pytest.raises(blockdb.UnreachableError, match="timed out"):
                db.get("k", table=table)
    monkeypatch.setattr(_wire, "ANSWER_LENGTH_MAX", 2000)
    with Client(proxy.url, retry_for=0) as db, pytest.raises(blockdb.UnreachableError, match="more than 2000"):
        db.get("k", table="long")


def test_connections_are_kept_and_closed_ones_are_not_used(proxy: Proxy, name: str) -> None:
    def answer_and_close(asked: Asked) -> Reply:
        reply = proxy.pass_on(asked)
        return replace(reply, headers={"Content-Length": str(len(reply.body))}, stream=[reply.body])

    with Client(proxy.url, retry_for=0) as db:
        db.put(name, "v")
        db.get(name + " absent")
        proxy.first("/get", answer_and_close)
        db.get(name)
        assert proxy.connections == 1
        [[idle]] = db._transport.pool._idle.values()
        wait_until(lambda: not idle.is_usable())
        db.put(name, "v")
        assert proxy.connections == 2


@pytest.mark.filterwarnings("ignore:.*use of fork")
def test_a_forked_process_leaves_the_connections_of_its_parent_alone(proxy: Proxy, name: str) -> None:
    with Client(proxy.url, retry_for=0) as db:
        db.put(name, "v")
        if (child := os.fork()) == 0:
            try:
                db.get(name)
                db.close()
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        db.get(name)
    assert (len(proxy.asked), proxy.connections) == (3, 2)


def test_closing_ends_calls(proxy: Proxy) -> None:
    arrived = threading.Event()

    def hang(asked: Asked) -> None:
        arrived.set()
        proxy.hang(asked)

    proxy.rules[""] = hang
    with ThreadPoolExecutor() as threads:
        with Client(proxy.url, timeout=3600, retry_for=7200) as db:
            write = threads.submit(db.put, "k", "v")
            arrived.wait()
        assert isinstance(write.exception(), blockdb.OutcomeUnknownError)
    with pytest.raises(RuntimeError, match="closed"):
        db.get("k")
