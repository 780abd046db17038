"""Which checkpoints a client accepts, how it stores them, and what it reports about the others."""

import base64
import json
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

import blockdb
from blockdb import Client
from blockdb._checkpoints import FileStore
from blockdb._proofs import read_policy
from blockdb._prover import Prover
from support import Asked, Forger, Proxy, Reply, Server, found, problem


def test_a_forged_signature(proxied: Client, proxy: Proxy, name: str) -> None:
    def forge(asked: Asked) -> Reply:
        reply = proxy.pass_on(asked)
        end = json.loads(reply.body)["checkpoint"][-40:-1]
        return reply.changed(end, ("B" if end[0] == "A" else "A") + end[1:])

    proxied.put(name, "v")
    proxy.rules["/receipt"] = forge
    with pytest.raises(blockdb.SignatureError, match=r"signature of key \w+ is invalid"):
        proxied.get(name)


def test_a_retired_key_counts_only_for_the_past(proxied: Client, proxy: Proxy, keys: str, name: str) -> None:
    proxied.put(name, "v")
    old = str(found(proxied.get(name)).receipt)
    proxied.put(name + "+", "v")
    [end] = proxied.checkpoints()
    root = base64.b64encode(end.root).decode()
    listed = f"blockdb key list 1 ledger {end.origin} key a {keys.strip()} until {end.tree_size} {root}"
    with Client(proxy.url, keys=listed) as client:
        with pytest.raises(blockdb.SignatureError, match="is retired"):
            client.get(name)
        with pytest.raises(blockdb.OutcomeUnknownError, match=r"request id \w+ is acknowledged, not verified"):
            client.put(name + "++", "v", verify=True)
        proxy.rules["/receipt"] = lambda asked: Reply(body=old.encode())
        # A plain receipt comes first, so the test asks for the witnessed one by itself.
        plain = blockdb.verify_receipt(old, keys)
        prover, policy = Prover(client._required_trust()), read_policy("quorum none")
        assert prover.endorsed(plain, policy, None).text == "v"
        proof = proxy.pass_on(proxy.seen("/consistency")[-1]).body
        proxy.rules["/consistency"] = lambda asked: problem(400, "InvalidRequest")
        with pytest.raises(blockdb.SignatureError, match="no consistency proof"):
            prover.endorsed(plain, policy, None)
    assert blockdb.verify_receipt(old, listed, consistency=proof).text == "v"
    with pytest.raises(blockdb.UnprovedError, match="no consistency proof"):
        blockdb.verify_receipt(old, listed)


def test_an_old_checkpoint_is_asked_for_again(proxied: Client, proxy: Proxy, name: str) -> None:
    proxied.put(name, "v")
    old_receipt = Reply(body=str(found(proxied.get(name)).receipt).encode())
    [old] = proxied.checkpoints()
    proxied.put(name + "+", "v")
    proxied.get(name + "+")
    proxy.first("/receipt", old_receipt)
    assert found(proxied.get(name)).text == "v"
    assert f"at_least={old.tree_size + 1}" in proxy.asked[-2].path
    proxy.first("/receipt", old_receipt, old_receipt)
    with pytest.raises(blockdb.StaleCheckpointError):
        proxied.get(name)
    proxy.first("/checkpoint", Reply(body=old.note.encode()))
    with pytest.raises(blockdb.StaleCheckpointError) as stale:
        proxied.checkpoints()
    assert (stale.value.received.note, stale.value.remembered.tree_size) == (old.note, old.tree_size + 1)


def test_a_checkpoint_that_another_call_overtakes_is_not_stale(proxied: Client, proxy: Proxy, name: str) -> None:
    def overtake(asked: Asked) -> Reply:
        reply = proxy.pass_on(asked)
        proxied.put(name + "+", "v")
        proxied.get(name + "+")
        return reply

    proxied.put(name, "v")
    proxy.first("/receipt", overtake)
    assert found(proxied.get(name)).text == "v"
    assert len(proxy.seen("/receipt")) == 2


@pytest.mark.parametrize(
    ("reply", "expected"),
    [
        (problem(503, "NotReady"), blockdb.RefusedError),
        (problem(403, "Forbidden"), blockdb.ForbiddenError),
        (None, blockdb.UnreachableError),
        (problem(400, "InvalidRequest"), blockdb.LedgerConflictError),
        (Reply(body=b"{}"), blockdb.LedgerConflictError),
        (Reply(body=b'{"old_size":1,"new_size":1,"proof":[]}'), blockdb.LedgerConflictError),
    ],
)
def test_growth_needs_a_proof(
    proxied: Client, proxy: Proxy, name: str, reply: Reply | None, expected: type[Exception]
) -> None:
    proxied.put(name, "v")
    proxy.rules["/consistency"] = lambda asked: reply
    for _ in range(2):  # The new checkpoint is not remembered.
        with pytest.raises(expected):
            proxied.get(name)
    proxy.rules.clear()
    assert found(proxied.get(name)).text == "v"


def test_another_database(server: Server, keys: str, db: Client, name: str) -> None:
    db.put(name, "v")
    with Client(server.url, keys=Forger().key) as foreign:
        with pytest.raises(blockdb.UnprovedError, match="belongs to ledger"):
            foreign.get(name)
        with pytest.raises(blockdb.UnprovedError, match="another database"):
            foreign.get(name, verify=False)
        with pytest.raises(blockdb.RefusedError) as refused:
            foreign.put(name + "+", "v")
        assert refused.value.reason == "NO_SUCH_LEDGER"
        with pytest.raises(blockdb.UnprovedError, match="another database"):
            foreign.transact(lambda tx: tx.put(name + "-", "v"))
    with Client(server.url, keys=[keys, Forger().key]) as both, pytest.raises(blockdb.UnprovedError, match="no shards"):
        both.checkpoints()


def test_the_file_of_another_database_is_no_fork(server: Server, keys: str, tmp_path: Path) -> None:
    note = json.loads(Forger().receipts(("t", b"a", b""), ("t", b"b", b""))[0].body)["checkpoint"].encode()
    (tmp_path / "seen").write_bytes(note)
    with (
        Client(server.url, keys=keys, checkpoint_file=tmp_path / "seen") as client,
        pytest.raises(blockdb.UnprovedError, match="its own checkpoint_file"),
    ):
        client.checkpoints()
    assert (tmp_path / "seen").read_bytes() == note


def test_a_note_that_is_not_valid_still_convicts(proxy: Proxy) -> None:
    forger = Forger()
    one, other = (forger.receipts(("default", b"k", value), ("t", b"k", b""))[0] for value in (b"1", b"2"))
    fields = json.loads(other.body)
    line = fields["checkpoint"].splitlines(keepends=True)[-1]
    fields["checkpoint"] += line[:-20] + ("B" if line[-20] == "A" else "A") + line[-19:]
    proxy.first("table=default", one, replace(other, body=json.dumps(fields).encode()))
    with Client(proxy.url, keys=forger.key) as db:
        assert found(db.get("k")).text == "1"
        with pytest.raises(blockdb.LedgerConflictError) as conflict:
            db.get("k")
    assert conflict.value.convicted == [forger.key.split("+")[1]]


def test_files_as_a_mail_leaves_them_and_damaged_ones(server: Server, db: Client, keys: str, tmp_path: Path) -> None:
    [checkpoint] = db.checkpoints()
    (tmp_path / "keys").write_text(keys + "\r\n\r\n", encoding="utf-16")
    (tmp_path / "seen").write_text(checkpoint.note.strip().replace("\n", "\r\n"), encoding="utf-16")
    with Client(server.url, keys=tmp_path / "keys", checkpoint_file=tmp_path / "seen") as client:
        assert client.checkpoints()[0].root == checkpoint.root
        for damage in ("not a note", ""):
            (tmp_path / "seen").write_text(damage)
            with pytest.raises(OSError, match="should hold the newest trusted checkpoint"):
                client.get("k")


def test_processes_that_share_a_file_replace_only_what_they_have_compared(db: Client, tmp_path: Path) -> None:
    script = """if True:
        import sys
        from blockdb import Checkpoint
        from blockdb._checkpoints import FileStore
        store, done = FileStore(sys.argv[1]), 0
        while done < 25:
            old = store.load(None)
            note = old.note.replace(f"\\n{old.tree_size}\\n", f"\\n{old.tree_size + 1}\\n")
            done += store.replace(None, old, Checkpoint(note))
    """
    store, [first] = FileStore(tmp_path / "seen"), db.checkpoints()
    (tmp_path / "seen.new").write_text("the rest of a write that was cut off" * 100)
    assert store.replace(None, None, first)
    command = [sys.executable, "-c", script, str(tmp_path / "seen")]
    with subprocess.Popen(command) as one, subprocess.Popen(command) as other:
        assert (one.wait(), other.wait()) == (0, 0)
    last = store.load(None)
    assert last
    assert last.tree_size == first.tree_size + 50
