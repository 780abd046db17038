"""Verified writes, moments and verdicts, with an honest server and with an older one."""

import json
import re
from dataclasses import replace
from datetime import date, datetime, timedelta, timezone

import pytest

import blockdb
from blockdb import Client, Delete, Put, Verdict, _proofs
from support import Asked, Proxy, Reply, found, problem

NO_ROUTE = problem(404, "NotFound", reason="NO_SUCH_PATH")


def test_a_verified_batch_has_the_place_of_each_write(db: Client, keys: str, table: str) -> None:
    old = db.put("gone", "v", table=table)
    writes = [Put("a", b"", table=table), Put("b", "v", table=table, ttl=timedelta(days=1))]
    batch: list[Put | Delete] = [*writes, Delete("gone", table=table, if_sequence=old.sequence)]
    verdict = Verdict()
    commit = db.batch(batch, request_id=table, verdict=verdict)
    assert (old.verified, commit.verified, verdict.keys, verdict.unproved) == (False, True, {keys}, {"conditions"})
    assert replace(db.batch(batch, request_id=table), existing=False, places=commit.places) == commit
    entries = [found(db.receipt(key, table=table)) for key in ("a", "b", "gone")]
    assert [(place.key, place.sequence, place.timestamp) for place in commit.places] == [
        (entry.key, entry.sequence, entry.timestamp) for entry in entries
    ]


def test_a_verified_transaction_has_the_last_write_of_each_key(db: Client, table: str, name: str) -> None:
    db.put(name, "once")
    with db.transaction(verify=True) as tx:
        for key, value in ("a1", "b1", "a2"):
            tx.put(key, value, table=table)
        tx.delete("b", table=table)
        tx.put(name, "once")
    assert tx.result
    assert tx.result.transaction_id == tx.id
    assert [(place.key, place.existing) for place in tx.result.places] == [(b"a", False), (name.encode(), True)]
    assert db.transact(lambda tx: found(tx.get("a", table=table)).text, verify=True) == "2"


def test_an_equal_value_is_proved_only_in_a_table_that_is_write_once(db: Client, name: str) -> None:
    for table in ("default", db.create_table(name).name):
        first, again = (db.put(name, "v", table=table, verify=True) for _ in range(2))
        assert (first.existing, again.existing, again.sequence) == (False, True, first.sequence)
    db.put("k", "v", table=name + "+", verify=True)
    with pytest.raises(blockdb.DuplicateKeyError, match="nobody has created"):
        db.put("k", "v", table=name + "+", verify=True)


def answer_without_evidence(proxy: Proxy) -> None:
    proxy.rules["/batch"] = lambda asked: proxy.pass_on(replace(asked, path=asked.path.replace("_signatures", "_x")))


def test_a_write_takes_one_request_unless_it_lacks_valid_proofs(proxied: Client, proxy: Proxy, table: str) -> None:
    def routes() -> list[str]:
        proxy.asked.clear()
        assert proxied.put("k", "v", table=table, verify=True).verified
        return [asked.path.split("?")[0].split("/")[-1] for asked in proxy.asked]

    def alter(part: str, old: str, new: str) -> None:
        proxy.rules.clear()
        proxy.rules[part] = lambda asked: Reply(body=re.sub(old, new, proxy.pass_on(asked).body.decode()).encode())

    routes()
    assert routes() == ["batch"]
    alter("/batch", r'(?<="proof":\[").{8}', "AAAAAAAA")
    assert routes() == ["batch", "consistency"]
    answer_without_evidence(proxy)
    assert routes() == ["batch", "written", "consistency"]
    alter("_signatures=1", "— ", "— x")
    assert "written" in routes()
    assert routes() == ["batch"]


def test_a_write_without_its_proof_can_be_repeated(proxied: Client, proxy: Proxy, table: str) -> None:
    proxied.put("k", "v", table=table, verify=True)
    answer_without_evidence(proxy)
    proxy.rules["/written"] = lambda asked: Reply(body=b'{"success":true,"written":null}')
    with pytest.raises(blockdb.OutcomeUnknownError) as unknown:
        proxied.put("k", "v", table=table, verify=True)
    assert isinstance(unknown.value.__cause__, blockdb.UnprovedError)
    tx = proxied.transaction(verify=True)
    tx.put("k", "w", table=table)
    with pytest.raises(blockdb.OutcomeUnknownError) as uncommitted:
        tx.commit()
    assert uncommitted.value.transaction_id == tx.id
    proxy.rules.clear()
    assert proxied.put("k", "v", table=table, request_id=unknown.value.request_id, verify=True).verified
    assert tx.commit()
    assert [entry.text for entry in proxied.history("k", table=table)] == ["v", "v", "w"]


def test_an_older_server_gets_no_verified_write(proxied: Client, proxy: Proxy) -> None:
    proxy.rules["/written"] = lambda asked: NO_ROUTE
    for write in (lambda: proxied.put("k", "v", verify=True), lambda: proxied.transaction(verify=True)):
        with pytest.raises(blockdb.RefusedError, match="too old for verified writes; nothing was written"):
            write()
    assert proxy.asked == proxy.seen("/written")


def test_a_time_is_proved_or_called_unproved(proxied: Client, proxy: Proxy, table: str) -> None:
    def verdict_at(at: blockdb.At, value: str) -> set[str]:
        verdict = Verdict()
        assert found(proxied.get("k", table=table, at=at, verdict=verdict)).text == value
        assert len(verdict.sentences()) == len(verdict.unproved)
        return verdict.unproved - {"newest"}

    first, second = (proxied.put("k", value, table=table) for value in "12")
    assert first.timestamp < second.timestamp
    assert verdict_at(first.timestamp, "1") == verdict_at(datetime.now(timezone.utc).date(), "2") == set()
    assert verdict_at(second.timestamp, "2") <= {"later-block"}
    assert [entry.text for entry in proxied.history("k", table=table, at=first.timestamp)] == ["1"]
    assert proxied.get("k", table=table, at=first.timestamp - timedelta(microseconds=1)) is None
    proxy.rules["/moment"] = lambda asked: NO_ROUTE
    assert verdict_at(first.timestamp, "1") == {"time"}


@pytest.mark.parametrize("verify", [True, False])
def test_a_moment_that_does_not_exist_is_no_absence(db: Client, verify: bool) -> None:
    moments: list[blockdb.At] = [10**9, datetime.now() + timedelta(days=1), date(2000, 1, 1)]
    for at in moments:
        with pytest.raises(blockdb.NotFoundError) as missing:
            db.get("k", at=at, verify=verify)
        assert missing.value.reason == "NO_SUCH_MOMENT"


def test_a_value_without_a_proof_of_its_erasure_is_withheld(proxied: Client, proxy: Proxy, name: str) -> None:
    def withhold(asked: Asked) -> Reply:
        return Reply(body=json.dumps(json.loads(proxy.pass_on(asked).body) | {"value": None, "salt": None}).encode())

    proxied.create_table(name, erasable=True)
    proxied.put("k", "1", table=name)
    proxy.rules[f"%3D?table={name}"] = withhold
    with pytest.raises(blockdb.UnprovedError, match="withholds") as withheld:
        proxied.get("k", table=name)
    verdict = Verdict()
    [entry] = proxied.scan(table=name, verdict=verdict)
    assert withheld.value.state == entry.state == "withheld"
    assert "withheld" in verdict.unproved
    with pytest.raises(ValueError, match="withheld"):
        entry.json()


def test_a_signature_is_checked_once(db: Client, table: str) -> None:
    db.batch(Put(str(number), "v", table=table) for number in range(10))
    _proofs._check_signature.cache_clear()
    notes = {json.loads(str(entry.receipt))["checkpoint"] for entry in db.scan(table=table)}
    assert _proofs._check_signature.cache_info().misses <= len(notes) + 1 < 10


def test_the_answer_about_another_key_is_refused_with_its_evidence(proxied: Client, proxy: Proxy, table: str) -> None:
    proxied.put("abc", "v", table=table)
    proxy.misdirect("", "eHl6", "YWJj")
    with pytest.raises(blockdb.UnprovedError) as unproved:
        proxied.get("xyz", table=table)
    assert '"key":"YWJj"' in unproved.value.evidence
    with pytest.raises(blockdb.MalformedAnswerError, match="different key"):
        proxied.get("xyz", table=table, verify=False)


def test_a_status_proves_no_erasure(proxied: Client, proxy: Proxy, name: str) -> None:
    proxied.put(name, "v")
    proxy.rules["/receipt"] = lambda asked: problem(410, "Erased")
    with pytest.raises(blockdb.UnprovedError, match="claims an erasure"):
        proxied.get(name)
    with pytest.raises(blockdb.UnprovedError, match="claims an erasure"):
        proxied.transact(lambda tx: tx.get(name))
