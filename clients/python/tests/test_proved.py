"""Proofs of state: the vectors, real servers, and servers that lie."""

import base64
import json
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

import blockdb
from blockdb import Client, Delete, Put, _verifier
from blockdb._proofs import keyring_of
from support import ADMIN, ROOT, Asked, Proxy, Reply, Server, b64, found, problem

VECTORS = json.loads((ROOT / "blockdb-proof/src/test/resources/vectors/state-v1.json").read_bytes())
LONG = b"p" * 250
KEYS = [b"a", b"b", b"b\0", b"c/1", b"c/2", b"c/3", LONG, b"\xff"]


def answer_to(vector: dict[str, Any]) -> tuple[list[int], list[dict[str, object]]]:
    asked = vector["question"]
    question = _verifier.Question(
        asked["table"],
        asked["kind"],
        base64.b64decode(asked["key"]),
        _verifier.optional_base64(asked, "end"),
        [] if asked["at"] is None else [asked["at"]],
        [asked["at_least"]] if asked["at_least"] else [],
    )
    answer = _verifier.StateAnswer(question, keyring_of([[key] for key in VECTORS["vkeys"]], 1))
    revisions: list[dict[str, object]] = [
        {"key": b64(each.entry.key), "height": each.height, "sequence": each.sequence}
        | {"deletion": each.entry.kind == 2, "expires_at": each.entry.expires_at}
        | {"value": None if each.value is None else b64(each.value)}
        for page in vector["pages"]
        for each in answer.add(_verifier.StatePage(page))
    ]
    return [end.at for end in answer.finish()], revisions


def test_the_vectors() -> None:
    for vector in VECTORS["labels"]:
        assert b64(_verifier.label_of(base64.b64decode(vector["key"]))) == vector["label"]
    assert {vector["accepted"] for vector in VECTORS["answers"]} == {True, False}
    for vector in VECTORS["answers"]:
        try:
            answer = answer_to(vector)
        except _verifier.Refused:
            answer = None
        assert answer == ((vector["at"], vector["revisions"]) if vector["accepted"] else None), vector["why"]


def saved(why: str) -> str:
    return "".join(page + "\n" for each in VECTORS["answers"] if each["why"] == why for page in each["pages"])


@pytest.mark.parametrize(
    ("text", "question", "status", "printed"),
    [
        (saved("a key that was never written"), "--get nobody --at-least 14", 0, "key 'nobody' is absent"),
        (saved("a key that was never written"), "--get nobody --at-least 15", 1, "too old"),
        (saved("a key that was never written"), "--get hot", 1, "REFUSED"),
        (saved("a deleted key"), "--get deleted", 0, "is absent"),
        (saved("an expired key"), "--get expired", 0, "is absent"),
        (saved("a key that ends with 00"), "--get awA= --key-encoding base64", 0, "entry of key 0x6b00"),
        (saved("a prefix that ends with 00"), "--prefix 6b00 --key-encoding hex", 0, "with the prefix 0x6b00"),
        (saved("a past history"), "--history hot --at 5", 0, "after block 5"),
        (saved("a past history"), "--history hot", 1, "REFUSED"),
        (saved("a range with a delete, an erasure and an expiry"), "--from d --to hot", 0, "1 key from 'd' to before"),
        (saved("all shards"), "--at 2.2.2", 0, "there are exactly"),
        (saved("all shards"), "--at 2", 1, "3 shards"),
        (saved("a shard is missing"), "", 1, "2 of 3 shards"),
        (
            textwrap.fill(saved("a prefix in pages"), initial_indent="> ", subsequent_indent="> "),
            "--prefix 2026-03/0",
            0,
            "valid",
        ),
        (saved("a prefix in pages")[:-9], "--prefix 2026-03/0", 3, "cannot read"),
        ("", "", 3, "cannot read"),
        ("", "--get a --to b", 2, "ask one question"),
        ("", "--at now", 2, "not the height"),
        ("", "--prefix " + "p" * 201, 2, "at most 200 bytes"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_a_saved_proof(
    text: str,
    question: str,
    status: int,
    printed: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    (tmp_path / "proof").write_text(text, encoding="utf-8")
    keys = [f"--key={key}" for key in VECTORS["vkeys"]]
    monkeypatch.setattr(sys, "argv", ["", "state", str(tmp_path / "proof"), *keys, "--table=titles", *question.split()])
    with pytest.raises(SystemExit) as ended:
        sys.exit(_verifier.main())
    out, err = capsys.readouterr()
    assert ended.value.code == status, err
    assert printed in (err if status else out)
    assert not (status and out)


@dataclass(frozen=True)
class Filled:
    """A proved table with KEYS. After the block `first`, a has changed and the key gone was deleted."""

    table: str
    first: int


@pytest.fixture(scope="module")
def filled(server: Server) -> Filled:
    """The tests share it, because a new root can take a second."""
    with Client(server.url) as db:
        table = db.create_table("filled", policy="versioned").name
        first = db.batch(Put(key, "old", table=table) for key in [*KEYS, b"gone"])
        db.batch([Put("a", "new", table=table), Delete("gone", table=table)])
        db.put("\U0001f600", "expires", table=table, ttl=timedelta(hours=1))
        assert db.set_proved(table).proved
        return Filled(table, first.height)


@pytest.fixture
def proved(proxy: Proxy, keys: str) -> Iterator[Client]:
    with Client(proxy.url, keys=keys, proved=True) as client:
        yield client


def test_every_read_is_proved(proved: Client, proxy: Proxy, filled: Filled, monkeypatch: pytest.MonkeyPatch) -> None:
    def listed(**question: Any) -> list[bytes]:
        return [entry.key for entry in proved.scan(table=table, **question)]

    table = filled.table
    assert found(proved.get("\U0001f600", table=table)).expires_at
    later = time.time_ns() + 2 * 3600 * 10**9
    monkeypatch.setattr(time, "time_ns", lambda: later)
    for absent in ("never", "gone", "\U0001f600", LONG + b"p"):
        assert proved.get(absent, table=table) is None
    assert [found(proved.get(key, table=table)).text for key in KEYS] == ["new"] + ["old"] * 7
    assert found(proved.get("gone", table=table, at=filled.first)).verified
    assert proved.get("a", table=table, at=filled.first - 1) is None
    assert [entry.text for entry in proved.history("a", table=table, page_size=1)] == ["old", "new"]
    assert [entry.deleted for entry in proved.history("gone", table=table)] == [False, True]
    assert list(proved.history("never", table=table)) == []
    assert listed() == listed(page_size=3) == KEYS
    assert listed(prefix="b") == listed(start="b", stop="c") == [b"b", b"b\0"]
    assert listed(start="c/3", stop="h", at=filled.first, page_size=1) == [b"c/3", b"gone"]
    assert not proxy.seen(f"/receipt/{quote(b64(b'a'))}") + proxy.seen("/get/")


def test_the_single_file_checks_a_real_proof(proved: Client, filled: Filled, keys: str) -> None:
    command = [sys.executable, "-I", "-S", str(ROOT / "tools/verify_receipt.py"), "state", "-", "--key", keys]
    page = str(found(proved.get("a", table=filled.table)).receipt).encode()
    assert b"3 bytes: 'new'" in subprocess.check_output([*command, "--table", filled.table, "--get", "a"], input=page)


def test_a_get_has_a_proof_of_the_present_unless_it_is_fast(proved: Client, proxy: Proxy, keys: str, name: str) -> None:
    proved.create_table(name, policy="versioned", proved=True)
    proved.batch(Put(key, "1", table=name) for key in "ab")
    proved.get("a", table=name)
    blocks = proved.put("a", "2", table=name).height + 1
    for age in (None, timedelta(hours=1)):
        for key in (b"a", b"b"):
            entry = found(proved.get(key, table=name, max_age=age))
            question = _verifier.Question(name, "key", key, None, [], [blocks])
            answer = _verifier.StateAnswer(question, keyring_of([keys.split()], 1))
            assert [each.sequence for each in answer.add(_verifier.StatePage(str(entry.receipt)))] == [entry.sequence]
            answer.finish()
    assert not proxy.seen("_tail=")

    with Client(proxy.url, keys=keys, proved=True, fast_get=True) as fast:
        fast.put("a", "3", table=name)
        assert found(fast.get("a", table=name)).text == "3"
    assert proxy.seen("_tail=")
    with pytest.raises(ValueError, match="add proved=True"):
        Client(proxy.url, keys=keys, fast_get=True)


def test_nothing_falls_back(proved: Client, proxy: Proxy, filled: Filled, table: str) -> None:
    proved.put("a", "{}", table=table)
    assert proved.set_proved(table).proved
    assert not proved.set_proved(table, False).proved
    reads: list[Callable[[], object]] = [
        lambda: proved.get("a", table=table),
        lambda: list(proved.history("a", table=table)),
        lambda: list(proved.scan(table=table)),
    ]
    for read in reads:
        with pytest.raises(blockdb.RefusedError, match="not proved"):
            read()
    with proved.transaction() as tx:
        reads = [
            lambda: proved.find(table=filled.table),
            lambda: proved.watch(table=filled.table),
            lambda: proved.scan(table=filled.table, reverse=True),
            lambda: tx.get("a", table=filled.table),
            lambda: tx.scan(table=filled.table),
        ]
        for read in reads:
            with pytest.raises(ValueError, match="no proof of state covers"):
                read()
    assert not found(proved.get("a", table=table, verify=False)).verified
    proxy.rules["/state/"] = lambda asked: problem(404, "NotFound")
    with pytest.raises(blockdb.NotFoundError):
        proved.get("a", table=filled.table)
    with pytest.raises(ValueError, match="keys="):
        Client(proxy.url, proved=True)


def edited(proxy: Proxy, **fields: Callable[[Any], object]) -> None:
    def edit(asked: Asked) -> Reply:
        page = json.loads(proxy.pass_on(asked).body)
        return Reply(body=json.dumps(page | {name: new(page[name]) for name, new in fields.items()}).encode())

    proxy.rules["/state/"] = edit


def test_lies_about_a_key(proved: Client, proxy: Proxy, filled: Filled) -> None:
    def refused(key: str, why: str) -> None:
        with pytest.raises(blockdb.UnprovedError, match=why) as unproved:
            proved.get(key, table=filled.table)
        assert '"runs"' in unproved.value.evidence

    old = json.loads(str(found(proved.get("a", table=filled.table, at=filled.first)).receipt))["entries"]
    edited(proxy, entries=lambda _: old)  # an old revision
    refused("a", "not the one that the root has")
    refused("never", "finds 0 entries")  # an invented key
    proxy.misdirect("/state/", "?", f"?at={filled.first + 1}&")  # a true proof of the past
    refused("a", "run")
    edited(proxy, entries=lambda _: [])  # a hidden key
    refused("a", "finds 1 entries")
    proxy.misdirect("/state/", quote(b64(b"a")), quote(b64(b"never")))  # another key's absence
    refused("a", "run")
    edited(proxy, entries=lambda entries: [entries[0] | {"value": b64(b"lie")}])
    refused("a", "not the one that was written")


def test_lies_about_a_list(proved: Client, proxy: Proxy, filled: Filled) -> None:
    def refused(why: str, page_size: int) -> None:
        with pytest.raises(blockdb.UnprovedError, match=why):
            list(proved.scan(table=filled.table, page_size=page_size))
        with pytest.raises(blockdb.UnprovedError, match=why):
            list(proved.history("a", table=filled.table, page_size=page_size))

    edited(proxy, entries=lambda entries: entries[:-1])
    refused("the search finds", 100)
    edited(proxy, next=lambda _: None)
    refused("run|the search finds", 1)
    proxy.misdirect("/state/", "cursor=", "_cursor=")  # the first page again
    refused("can end at", 1)
    proxy.misdirect("/state/", "&at=", f"&at={filled.first + 1}&_at=")  # later pages about an earlier block
    refused("run|the search finds", 1)


def test_an_old_root_is_refused(proved: Client, proxy: Proxy, keys: str, name: str, tmp_path: Path) -> None:
    assert proved.create_table(name, proved=True) in proved.tables()
    assert proved.get("k", table=name) is None
    old = proxy.pass_on(proxy.seen("/state/")[-1])
    proxy.rules["/state/"] = lambda asked: old
    assert proved.get("k", table=name) is None
    with Client(proxy.url, keys=keys, proved=True) as other:
        proved.put("k", "v", table=name)
        other.transact(lambda tx: tx.put("l", "v", table=name))
        for writer in (proved, other):
            with pytest.raises(blockdb.UnprovedError, match="too old"):
                writer.get("k", table=name)
    with Client(proxy.url, keys=keys, checkpoint_file=tmp_path / "seen") as earlier:
        earlier.get("l", table=name)
    restarted = Client(proxy.url, keys=keys, checkpoint_file=tmp_path / "seen", proved=True)
    with restarted, pytest.raises(blockdb.UnprovedError, match="too old"):
        restarted.get("k", table=name)
    proxy.rules.clear()
    assert [entry.key for entry in proved.scan(table=name)] == [b"k", b"l"]


def test_a_get_with_an_age(proved: Client, proxy: Proxy, name: str) -> None:
    hour = timedelta(hours=1)
    proved.create_table(name, proved=True)
    assert proved.get("k", table=name, max_age=hour) is None
    old = proxy.pass_on(proxy.seen("/state/")[-1])
    proved.put("k", "v", table=name)
    proxy.rules["/state/"] = lambda asked: old
    assert proved.get("k", table=name, max_age=hour) is None
    assert len(proxy.seen("at_least=")) == 1
    with pytest.raises(blockdb.UnprovedError, match="too old"):
        proved.get("k", table=name, max_age=timedelta.resolution)
    proxy.rules.clear()
    assert proved.get("k", table=name, max_age=timedelta.resolution)
    proxy.rules["/state/"] = lambda asked: old
    with pytest.raises(blockdb.UnprovedError, match="too old"):
        proved.get("k", table=name, max_age=hour)
    with pytest.raises(ValueError, match="excludes at"):
        proved.get("k", table=name, max_age=hour, at=1)


def test_another_history_is_refused(
    server: Server, copy: Server, keys: str, filled: Filled, name: str, tmp_path: Path
) -> None:
    with Client(server.url, keys=keys, checkpoint_file=tmp_path / "seen", proved=True) as honest:
        honest.get("a", table=filled.table)
    with Client(copy.url, keys=keys, checkpoint_file=tmp_path / "seen", proved=True, tls=copy.tls, auth=ADMIN) as db:
        db.create_table(name, proved=True)
        with pytest.raises(blockdb.LedgerConflictError):
            db.get("a", table=name)
