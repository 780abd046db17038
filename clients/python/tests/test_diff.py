"""The changes between two moments, and past states with what has expired since."""

import json
import logging
from dataclasses import replace
from datetime import date, timedelta
from decimal import Decimal
from typing import Any

import pytest

import blockdb
from support import Asked, Proxy, Reply, wait_until


def rows(db: blockdb.Client, **question: Any) -> list[blockdb.RecordChange]:
    """Everything that a plain and a verified call must agree on."""

    def bare(entry: blockdb.Entry | None) -> blockdb.Entry | None:
        return entry and replace(entry, receipt=None)

    return [
        replace(row, before=bare(row.before), after=bare(row.after), previous=bare(row.previous))
        for row in db.diff(**question)
    ]


def test_plain_verified_and_proved_calls_agree(proxy: Proxy, keys: str, db: blockdb.Client, name: str) -> None:
    db.create_table(name, policy="versioned", erasable=True, proved=True)
    first = db.batch(blockdb.Put(key, '{"n":1}', table=name) for key in ("old", "back", "changed", "deleted", "same"))
    db.delete("old", table=name)
    # It must still live when it gets its block, also on a busy machine.
    closed = db.put("expired", "x", table=name, ttl=timedelta(seconds=3))
    db.batch(blockdb.Put(key, '{"n":2.50, "a":{"b c":[1, "é"]}}', table=name) for key in ("added", "back", "changed"))
    db.batch([blockdb.Put("back", '{"n":1}', table=name), blockdb.Delete("deleted", table=name)])
    db.erase("old", table=name, sequence=first.sequence, reason="asked for")
    wait_until(lambda: db.get("expired", table=name) is None)

    found = rows(db, table=name, since=closed.height, page_size=2, verify=False)
    assert [row.kind for row in found] == ["added", "changed", "changed", "deleted", "expired", "erased"]
    differing = [blockdb.FieldChange('a."b c"', None, '[1,"é"]'), blockdb.FieldChange("n", "1", "2.50")]
    assert [row.fields for row in found[:3]] == [None, [], differing]
    totals = db.diff_totals(closed.height, table=name, sum="n", verify=False)
    assert (totals.counts["changed"], totals.sums["n"]) == (2, blockdb.DiffSum(Decimal(3), Decimal(6), 1))

    questions: list[dict[str, Any]] = [
        {"since": closed.timestamp, "page_size": 4},
        {"since": closed.height, "prefix": "e"},
        {"since": date(2001, 1, 1), "until": closed.timestamp, "prefix": "e"},
        {"kinds": ["deleted"]},
    ]
    with blockdb.Client(proxy.url, keys=keys, proved=True) as proved:
        for client in (db, proved):
            for question in questions:
                verdict = blockdb.Verdict()
                assert rows(client, table=name, verdict=verdict, **question) == rows(
                    db, table=name, verify=False, **question
                )
                assert ("complete" in verdict.unproved) == (client is db)
                assert "expiry" not in verdict.unproved
        with pytest.raises(ValueError, match="conditions"):
            proved.diff(table=name, where="n > 1")

        for client, verify in ((db, False), (db, True), (proved, True)):
            for shown in (False, True):
                then: dict[str, Any] = {"table": name, "at": closed.timestamp, "since_expired": shown, "verify": verify}
                assert (b"expired" in [entry.key for entry in client.scan(page_size=2, **then)]) == shown
                assert bool(client.get("expired", **then)) == shown

        def without_times(asked: Asked) -> Reply:
            answer = json.loads(proxy.pass_on(asked).body)
            ledgers = [{**ledger, "block": None, "next": None} for ledger in answer["ledgers"]]
            return Reply(body=json.dumps({**answer, "ledgers": ledgers, "headers": []}).encode())

        proxy.rules["/moment"] = without_times
        with pytest.raises(blockdb.UnprovedError, match="prove the time of a block"):
            rows(proved, table=name, **questions[1])
    with blockdb.Client(proxy.url, keys=keys) as verified:
        verdict = blockdb.Verdict()
        assert rows(verified, table=name, verdict=verdict, **questions[1]) == rows(db, table=name, **questions[1])
        assert "expiry" in verdict.unproved


def test_all_readers_of_a_filter_report_the_same_gaps(db: blockdb.Client, name: str) -> None:
    db.batch(blockdb.Put(str(i), value, table=name) for i, value in enumerate(['{"n":2}', '{"n":"3"}', "{}"]))
    gaps: list[blockdb.Gap] = []
    question: dict[str, Any] = {"table": name, "where": "n > 1", "on_gaps": gaps.extend}
    verdict = blockdb.Verdict()
    for verify in (True, False):
        assert len(list(db.find(verify=verify, **question))) == 1
        assert len(list(db.diff(verify=verify, verdict=verdict if verify else None, **question))) == 1
    db.diff_totals(verify=False, **question)
    assert gaps == [blockdb.Gap("n", missing=1, unreadable=1)] * 5
    found = blockdb.Verdict()
    list(db.find(verdict=found, **question))
    assert "gaps" in verdict.unproved & found.unproved


def test_no_list_clears_one_of_several_users(proxy: Proxy, keys: str, db: blockdb.Client, name: str) -> None:
    db.create_table(name, policy="versioned", proved=True)
    for key, user in enumerate(["ann", "several users", "ann", "ann"]):
        db.put(str(key), "v", table=name, on_behalf_of=user, reference="T-1 | also T-2" if key == 1 else "T-2")
    listing = db.diff(table=name, author="ann", page_size=1, verify=False)
    assert len(list(listing)) == 3
    assert "several users" in listing.warnings[0]
    proxy.rules["/diff"] = lambda asked: Reply(body=proxy.pass_on(asked).body.replace(b'"warnings"', b'"hidden"'))
    with blockdb.Client(proxy.url, keys=keys, proved=True) as proved:
        for client in (db, proved):
            for author in ("ann", "/ann#T-2"):
                with pytest.raises(ValueError, match="several users"):
                    list(client.diff(table=name, author=author, page_size=1))
            assert len(list(client.diff(table=name, author="several users"))) == 1
            assert not list(client.diff(table=name, author="/ann#T-3"))
            assert not list(client.diff(table=name, author="ann", kinds=["deleted"]))
    db.put("4", "v", table=name, on_behalf_of="cy", reference="overrules another user | also T-3")
    db.put("5", "v", table=name, on_behalf_of="ann", reference="T-3")
    with blockdb.Client(proxy.url, keys=keys, proved=True) as proved, pytest.raises(ValueError, match="overruled"):
        list(proved.diff(table=name, author="/ann#T-3"))


def test_verified_lists_pass_on_breaks(proxy: Proxy, keys: str, db: blockdb.Client, name: str) -> None:
    db.create_table(name, policy="versioned", proved=True)
    db.put("a", "v", table=name)
    proxy.rules["/diff"] = proxy.rules["/v1/history"] = proxy.rules["/breaks"] = lambda asked: Reply(
        body=json.dumps(json.loads(proxy.pass_on(asked).body) | {"breaks": ["A break."]}).encode()
    )
    with blockdb.Client(proxy.url, keys=keys) as verified, blockdb.Client(proxy.url, keys=keys, proved=True) as proved:
        for client in (verified, proved):
            diff, history = client.diff(table=name), client.history("a", table=name)
            assert len(list(diff)) == len(list(history)) == 1
            assert diff.breaks == history.breaks == ("A break.",)
        proxy.rules["/breaks"] = lambda _: Reply(body=b"no JSON")
        history = proved.history("a", table=name)
        assert len(list(history)) == 1
        assert "cannot be read" in history.breaks[0]


def test_a_warning_is_logged_once(
    proxy: Proxy, keys: str, proxied: blockdb.Client, table: str, caplog: pytest.LogCaptureFixture
) -> None:
    at = proxied.put("a", "v", table=table).timestamp
    proxy.rules["/breaks"] = lambda _: Reply(body=b'{"success": true, "breaks": ["A break."]}')
    assert proxied.get("a", table=table)
    assert not caplog.records
    assert proxied.get("a", table=table, at=at)
    assert proxied.scan(table=table, at=at).page().breaks == ("A break.",)
    assert caplog.record_tuples == [("blockdb", logging.WARNING, f"Table {table}: A break.")]

    with blockdb.Client(proxy.url, keys=keys, on_warning=int) as failing:
        assert failing.get("a", table=table, at=at)
    assert "on_warning failed" in caplog.text
