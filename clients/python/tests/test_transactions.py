from concurrent.futures import ThreadPoolExecutor

import pytest

import blockdb
from blockdb import Client, Put, Transaction
from support import Proxy, Server, b64, found, problem


def test_it_sees_its_own_writes_and_commits_them_together(db: Client, table: str) -> None:
    db.batch(Put(key, "old", table=table) for key in (b"a", b"b", b"\xff"))
    with db.transaction() as tx:
        assert found(tx.get("a", table=table, for_update=True)).verified
        tx.put("a", "new", table=table)
        tx.delete("b", table=table)
        assert tx.get("b", table=table) is None
        seen = [(entry.key, entry.text, entry.verified) for entry in tx.scan(table=table)]
        assert seen == [(b"a", "new", False), (b"\xff", "old", True)]
        assert found(db.get("a", table=table)).text == "old"
    assert [entry.text for entry in db.scan(table=table)] == ["new", "old"]
    assert [(entry.key, entry.deleted) for entry in db.bundle(tx.id)] == [(b"a", False), (b"b", True)]
    with pytest.raises(RuntimeError, match="ended"):
        tx.get("a")


def test_one_that_only_reads_keeps_its_moment_over_pages(db: Client, server: Server, table: str) -> None:
    db.batch(Put(f"{number:03}", "old", table=table) for number in range(150))
    with Client(server.url) as plain, plain.transaction(read_only=True) as tx:
        db.put("149", "new", table=table)
        assert [entry.text for entry in tx.scan(table=table, start="010")] == ["old"] * 140
        assert tx.commit() is None


def test_an_exception_rolls_back_and_is_not_repeated(db: Client, server: Server, table: str) -> None:
    begun = []
    db.put("taken", "1", table=table)

    def work(tx: Transaction) -> None:
        begun.append(tx.id)
        tx.put("k", "v", table=table)
        db.put("taken", "2", table=table, if_absent=True)  # This conflict is not the transaction's.

    with pytest.raises(blockdb.ConflictError):
        db.transact(work)
    assert [server.ask(f"tx/{each}")["state"] for each in begun] == ["aborted"]
    with db.transaction() as tx:
        tx.put("k", "v", table=table)
        tx.rollback()
    assert db.get("k", table=table) is None


def test_transact_runs_again_until_its_time_is_over(proxied: Client, db: Client, table: str) -> None:
    db.put("n", "0", table=table)
    disturbances = 2

    def increment(tx: Transaction) -> int:
        nonlocal disturbances
        number = int(found(tx.get("n", table=table)).text)
        if disturbances:
            disturbances -= 1
            db.put("n", str(number + 10), table=table)
        tx.put("n", str(number + 1), table=table)
        return number + 1

    assert proxied.transact(increment) == 21
    disturbances = 1000
    with pytest.raises(blockdb.ConflictError):
        proxied.transact(increment)


def test_threads_lose_no_increment(db: Client, table: str) -> None:
    db.put("n", "0", table=table)

    def increment(tx: Transaction) -> None:
        tx.put("n", str(int(found(tx.get("n", table=table, for_update=True)).text) + 1), table=table)

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(db.transact, [increment] * 12))
    assert found(db.get("n", table=table)).text == "12"


def test_the_state_settles_a_commit_whose_answers_are_lost(proxied: Client, proxy: Proxy, table: str) -> None:
    proxy.rules["/commit"] = proxy.lose_answer
    proxied.transact(lambda tx: tx.put("k", "v", table=table))
    tx = proxied.transaction()
    tx.get("k", table=table)
    tx.put("k", "lost", table=table)
    proxied.put("k", "faster", table=table)
    with pytest.raises(blockdb.ConflictError, match="aborted"):
        tx.commit()
    assert [entry.text for entry in proxied.history("k", table=table)] == ["v", "faster"]


def test_a_commit_that_may_still_arrive_is_unknown(proxied: Client, proxy: Proxy, table: str) -> None:
    begun: list[Transaction] = []

    def work(tx: Transaction) -> None:
        begun.append(tx)
        tx.put("k", "v", table=table)

    proxy.rules["/commit"] = lambda asked: None
    with pytest.raises(blockdb.OutcomeUnknownError) as unknown:
        proxied.transact(work)
    assert not unknown.value.retry_safe
    [tx] = begun
    proxy.rules["/commit"] = lambda asked: problem(503, "NoLeader")  # That says nothing of the earlier call.
    with pytest.raises(blockdb.OutcomeUnknownError):
        tx.commit()
    proxy.rules.clear()
    assert tx.commit()
    assert found(proxied.get("k", table=table)).text == "v"


def test_a_write_without_an_answer_ends_the_transaction(proxied: Client, proxy: Proxy, table: str) -> None:
    def ignore_the_failure() -> None:
        with proxied.transaction() as tx, pytest.raises(blockdb.UnreachableError):
            tx.put("k", "lost", table=table)

    proxy.first("/put", proxy.lose_answer)
    with pytest.raises(blockdb.UnreachableError, match="has written nothing"):
        ignore_the_failure()
    assert [asked.path.rsplit("/")[-1] for asked in proxy.asked] == ["tx", "put", "rollback"]
    proxy.first("/put", proxy.lose_answer)
    proxied.transact(lambda tx: tx.put("k", "v", table=table))
    assert [entry.text for entry in proxied.history("k", table=table)] == ["v"]


def test_its_reads_are_verified(proxied: Client, proxy: Proxy, table: str) -> None:
    proxied.put("k", "true", table=table)
    with proxied.transaction() as tx:
        for old, new in ((b64(b"true"), b64(b"lie")), ("sequence_number", "hidden")):
            proxy.alter("/get", old, new)
            proxy.alter("/scan", old, new)
            with pytest.raises(blockdb.UnprovedError):
                tx.get("k", table=table)
            with pytest.raises(blockdb.UnprovedError):
                list(tx.scan(table=table))
