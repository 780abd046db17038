"""Fetches proofs, compares them with the question, and compares their checkpoints with the remembered ones."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any, TypeVar

from . import _verifier as verifier
from ._checkpoints import FileStore, MemoryStore
from ._model import Entry
from ._proofs import keyring_of, ledger_id, proved_entry, proving, signature_holds, to_entry
from ._transport import Transport
from ._verifier import Checkpoint
from ._wire import Request, about_key, escaped
from .errors import (
    Error,
    ForbiddenError,
    HistoryError,
    LedgerConflictError,
    MalformedAnswerError,
    NotFoundError,
    RefusedError,
    SignatureError,
    StaleCheckpointError,
    UnprovedError,
)

T = TypeVar("T")
H = TypeVar("H", bound=HistoryError)


@dataclass(frozen=True)
class _Receipt:
    """A receipt that has the right form, and is not checked yet."""

    text: str
    fields: dict[str, Any]
    checkpoint: Checkpoint

    @staticmethod
    def read(body: bytes) -> "_Receipt":
        fields = verifier.parse_json(text := body.decode())
        verifier.require(set(fields) == verifier.FIELDS, "fields of the receipt are missing or unknown")
        return _Receipt(text, fields, Checkpoint(fields["checkpoint"]))

    def first_keys(self) -> list[str]:
        """If this is the layout of the shards, the first key of each."""
        with proving("the layout of the shards", self.text):
            verifier.require((self.fields["table"], self.fields["key"]) == ("_shards", "bGF5b3V0"), "wrong key")
            value = verifier.canonical_base64(self.fields["value"], "its value")
            replicas, *keys = value.decode(errors="replace").split("\n")
            verifier.require(re.fullmatch("[1-9][0-9]*", replicas), "it does not begin with the number of replicas")
            ledgers = {ledger_id(verifier.VerifierKey(key).name) for key in keys}
            verifier.require(2 <= len(ledgers) == len(keys) <= 64, "it does not name 2 to 64 different ledgers")
        return keys


@dataclass(frozen=True)
class _Database:
    """The ledgers in the order of their shards, and the keys that count for them."""

    ledgers: list[str]
    keyring: verifier.Keyring

    def ledger_of(self, table: str, key: bytes) -> str:
        if table.startswith("_"):
            return self.ledgers[0]
        return self.ledgers[verifier.shard_of(table, key, len(self.ledgers))]

    def named(self, ledger: str) -> str | None:
        """The server and the store know the first ledger as None."""
        return None if ledger == self.ledgers[0] else ledger

    def signers(self, ledger: str) -> verifier.Signers:
        for name, signers in self.keyring.ledgers.items():
            if ledger_id(name) == ledger:
                return signers
        raise UnprovedError(f"no key belongs to ledger {ledger}: pass all keys that `blockdb-cli key` prints")


class Trust:
    """What the client trusts about all ledgers of a database."""

    def __init__(
        self, transport: Transport, signers: list[list[str]], threshold: int, store: MemoryStore | FileStore
    ) -> None:
        self._transport = transport
        self._signers = signers
        self._threshold = threshold
        self._store = store
        self._keyring = keyring_of(signers, threshold)
        self.given = list(dict.fromkeys(ledger_id(key) for keys in signers for key in keys))
        """The ledgers that the keys name."""
        self._related = self.given
        self._learned: _Database | None = None

    # ---- Which ledgers there are

    def _layout(self, cosigned: bool) -> _Receipt | None:
        try:
            return self._transport.send(about_key("receipt", "_shards", b"layout", cosigned=cosigned), _Receipt.read)
        except (NotFoundError, ForbiddenError):
            return None

    def _database(self) -> _Database:
        if self._learned is None:
            self._learned = self._cosigned_if_needed(self._learn)
        return self._learned

    def ledgers(self) -> list[str]:
        return self._database().ledgers

    def ledger_of(self, table: str, key: bytes) -> str:
        return self._database().ledger_of(table, key)

    def keyring(self) -> verifier.Keyring:
        return self._database().keyring

    def _learn(self, cosigned: bool) -> _Database:
        """The layout must be in the remembered history of shard 0. Otherwise new ledgers could replace the others."""
        layout = self._layout(cosigned)
        if layout is None:
            if len(self.given) > 1:
                raise self._another_database("the server has no shards")
            return _Database(self.given, self._keyring)
        first_keys = layout.first_keys()
        ledgers = [ledger_id(key) for key in first_keys]
        if not set(self.given) <= set(ledgers):
            raise self._another_database(f"the server's ledgers are {ledgers}")
        self._check(_Database(ledgers, self._keyring), ledgers[0], layout, None)
        added = [[key] for key in first_keys if self._threshold == 1 and ledger_id(key) not in self.given]
        return _Database(ledgers, keyring_of(self._signers + added, self._threshold))

    def check_related(self, ledger: str | None) -> None:
        """Fails if an answer without a proof comes from another database. This finds mistakes, not lies."""
        if ledger not in self._related:
            try:
                layout = self._layout(cosigned=False)
            except (Error, RuntimeError):
                return  # A write that is done must not fail because this question gets no answer.
            named = [ledger_id(key) for key in layout.first_keys()] if layout else []
            if not {ledger, *self.given} <= set(named):
                raise self._another_database(f"the server's ledger is {ledger!r}")
            self._related = named

    def _another_database(self, found: str) -> UnprovedError:
        return UnprovedError(f"{found}, and the keys are for {self.given}: it is another database")

    def _cosigned_if_needed(self, prove: Callable[[bool], T]) -> T:
        """The member that answers may sign with a key that this client lacks. Then a majority is asked to sign."""
        if self._threshold == 1:
            try:
                return prove(False)
            except SignatureError:
                pass
        return prove(True)

    # ---- Entries

    def receipt(self, table: str, key: bytes, sequence: int | None = None) -> Entry | None:
        """The proved entry with this number, or the one that the server calls the newest."""
        database = self._database()
        ledger = database.ledger_of(table, key)

        def prove(cosigned: bool) -> Entry:
            before = self._store.load(database.named(ledger))
            request = about_key("receipt", table, key, sequence=sequence, cosigned=cosigned)
            receipt = self._transport.send(request, _Receipt.read)
            entry = self._check(database, ledger, receipt, before)
            if (entry.table, entry.key) != (table, key) or sequence not in (None, entry.sequence):
                raise UnprovedError("the receipt is for a different entry than the one requested", receipt.text)
            return entry

        try:
            return self._cosigned_if_needed(prove)
        except NotFoundError:
            self.check_current(table, key)
            return None
        except StaleCheckpointError:
            self.check_current(table, key)  # This makes a replica that lags catch up, or say that it cannot.
            return self._cosigned_if_needed(prove)

    def _check(self, database: _Database, ledger: str, receipt: _Receipt, before: Checkpoint | None) -> Entry:
        self._check_signed(database, ledger, receipt.checkpoint, receipt.text)
        entry = proved_entry(receipt.text, database.keyring)
        self._remember(database, ledger, receipt.checkpoint, before)
        return entry

    def endorsed(self, plain: Entry, policy: verifier.Policy | None, roots: str | None) -> Entry:
        """The same entry under a checkpoint with cosignatures or a stamp. That may be older than the remembered one."""
        database = self._database()
        wanted = {"witnessed": policy is not None, "stamped": roots is not None, "cosigned": self._threshold > 1}
        request = about_key("receipt", plain.table, plain.key, sequence=plain.sequence, **wanted)
        receipt = self._transport.send(request, _Receipt.read)
        entry = self._check(database, database.ledger_of(plain.table, plain.key), receipt, None)
        with proving("the receipt", receipt.text):
            verifier.require(entry.sequence == plain.sequence, "it is for a different entry than the one requested")
            verifier.endorsements(receipt.checkpoint, policy, roots)
        return entry

    def confirm(self, shown: Entry, at: int | datetime | None = None) -> Entry:
        """Replaces an entry that the server has shown by the proved one. It must not be newer than `at`."""
        what = f"entry {shown.sequence} of key {shown.key[:100]!r} in table {shown.table!r}"
        entry = self.receipt(shown.table, shown.key, shown.sequence)
        if entry is None or entry.receipt is None:
            raise UnprovedError(f"the server has shown {what}, and has no receipt for it")
        if shown.value is not None and entry.value is None and not entry.deleted:
            raise UnprovedError(f"the receipt proves {what}, but withholds its value", entry.receipt)
        if shown.deleted != entry.deleted or shown.value not in (None, entry.value):
            raise UnprovedError(f"the server has shown another value for {what} than its receipt has", entry.receipt)
        written: Any = entry.timestamp if isinstance(at, datetime) else entry.height
        if at is not None and written > at:
            raise UnprovedError(f"the state at {at} was requested, but {what} is from {written}", entry.receipt)
        return entry

    def confirm_all(self, shown: Iterator[Entry], at: int | datetime | None) -> Iterator[Entry]:
        self.checkpoints()  # A ledger that was rewound may have no entry in the listing.
        for entry in shown:
            yield self.confirm(entry, at)

    def bundle(self, transaction_id: str) -> list[Entry]:
        database = self._database()

        def read(body: bytes) -> tuple[str, list[Checkpoint]]:
            parts = verifier.parse_json(text := body.decode()).get("parts")
            try:
                return text, [Checkpoint(part["outcome"]["checkpoint"]) for part in parts or ()]
            except (KeyError, TypeError):
                raise ValueError("a part of the bundle has no checkpoint") from None

        def prove(cosigned: bool) -> tuple[str, list[verifier.Part]]:
            request = Request(f"tx/{escaped(transaction_id)}/receipt", {"cosigned": cosigned})
            text, checkpoints = self._transport.send(request, read)
            for checkpoint in checkpoints:
                self._check_signed(database, ledger_id(checkpoint.origin), checkpoint, text)
            with proving("the bundle", text):
                return text, verifier.verify_bundle(text, database.keyring)

        text, parts = self._cosigned_if_needed(prove)
        if parts[0].outcome.key != transaction_id.encode():
            raise UnprovedError("the bundle is for a different transaction than the one requested", text)
        entries = []
        for part in parts:
            ledger = part.header.ledger_id
            for sequence, entry in enumerate(part.entries, part.first):
                if not entry.table.startswith("_") and database.ledger_of(entry.table, entry.key) != ledger:
                    raise UnprovedError(f"ledger {ledger} has proved a key that belongs to another shard", text)
                entries.append(to_entry(entry, part.header, sequence, None, text))
            # A commit is final, so an older checkpoint of the same history will do.
            self._remember(database, ledger, part.checkpoint, None)
        return entries

    # ---- Proofs of state

    def state_page(
        self, ledger: str, route: str, query: dict[str, object], answer: verifier.StateAnswer
    ) -> verifier.StatePage:
        """Fetches the next page of a ledger, and adds it to the answer."""
        database = self._database()

        def fetch(cosigned: bool) -> verifier.StatePage:
            request = Request(route, {**query, "ledger": ledger, "cosigned": cosigned})
            page = self._transport.send(request, lambda body: verifier.StatePage(body.decode()))
            self._check_signed(database, ledger, page.checkpoint, page.text)
            return page

        page = self._cosigned_if_needed(fetch)
        # The question says how new the state must be, so an older checkpoint of the same history will do here.
        self._remember(database, ledger, page.checkpoint, None)
        with proving("the proof of state", page.text):
            answer.add(page)
            verifier.require(
                (page.shard, page.shards) == (database.ledgers.index(ledger), len(database.ledgers)),
                f"ledger {ledger} answers as shard {page.shard} of {page.shards}, which the layout does not say",
            )
        return page

    def remembered_blocks(self, ledger: str) -> int:
        remembered = self._store.load(self._database().named(ledger))
        return remembered.tree_size if remembered else 0

    # ---- Checkpoints (docs/LEDGER.md, section Receipt)

    def checkpoints(self) -> list[Checkpoint]:
        return [self._newest(ledger) for ledger in self._database().ledgers]

    def check_current(self, table: str, key: bytes) -> None:
        """Nothing proves that a key is absent, but the server must at least have the remembered history."""
        self._newest(self._database().ledger_of(table, key))

    def _newest(self, ledger: str) -> Checkpoint:
        database = self._database()

        def fetch(at_least: int | None, cosigned: bool) -> Checkpoint:
            query = {"ledger": database.named(ledger), "at_least": at_least or None, "cosigned": cosigned}
            request = Request("ledger/checkpoint", query, accept="text/plain, application/problem+json")
            return self._transport.send(request, lambda body: Checkpoint(body.decode()))

        def prove(cosigned: bool) -> Checkpoint:
            before = self._store.load(database.named(ledger))
            try:
                received = fetch(before.tree_size if before else None, cosigned)
            except RefusedError as error:
                if before is None or not _is_about_the_ledger(error):
                    raise
                received = fetch(None, cosigned)  # The server has none that is this new. Its newest is the evidence.
            self._check_signed(database, ledger, received, received.note)
            self._remember(database, ledger, received, before)
            return received

        return self._cosigned_if_needed(prove)

    def _check_signed(self, database: _Database, ledger: str, received: Checkpoint, evidence: str) -> None:
        signers = database.signers(ledger)
        try:
            received.verify(signers)
        except verifier.Refused as refused:
            # A note that is not valid may still have one valid signature, which convicts its key.
            remembered = self._store.load(database.named(ledger))
            if remembered and _convicted(signers, remembered, received):
                raise _conflict(signers, remembered, received, "their roots differ") from refused
            hint = "If the ledger's key was rotated, pass the old and the new key"
            raise SignatureError(f"the checkpoint is not valid: {refused}. {hint}", evidence) from refused

    def _remember(self, database: _Database, ledger: str, received: Checkpoint, before: Checkpoint | None) -> None:
        """Remembers a signed checkpoint if it continues the remembered one.

        `before` was remembered when it was requested. Another call may have brought a newer one since then.
        """
        while True:
            remembered = self._store.load(database.named(ledger))
            if remembered:
                self._check_same_history(database, ledger, remembered, received)
                if before and before.tree_size > received.tree_size:
                    raise _history_error(StaleCheckpointError, remembered, received, "it is out of date")
                if remembered.tree_size >= received.tree_size:
                    return
            if self._store.replace(database.named(ledger), remembered, received):
                return

    def _check_same_history(
        self, database: _Database, ledger: str, remembered: Checkpoint, received: Checkpoint
    ) -> None:
        signers = database.signers(ledger)
        old, new = sorted((remembered, received), key=lambda checkpoint: checkpoint.tree_size)
        path: list[bytes] = []
        if 0 < old.tree_size < new.tree_size:
            query = {"ledger": database.named(ledger), "from": old.tree_size, "to": new.tree_size}
            try:
                path = self._transport.send(
                    Request("ledger/consistency", query), lambda body: _read_path(body, old, new)
                )
            except (RefusedError, MalformedAnswerError) as error:
                if isinstance(error, RefusedError) and not _is_about_the_ledger(error):
                    raise
                raise _conflict(signers, remembered, received, f"no proof connects them ({error})") from error
        if not verifier.consistency_holds(old.tree_size, new.tree_size, old.root, new.root, path):
            raise _conflict(signers, remembered, received, "they belong to different histories")


def _read_path(body: bytes, old: Checkpoint, new: Checkpoint) -> list[bytes]:
    fields = verifier.parse_json(body.decode())
    if (fields.get("old_size"), fields.get("new_size")) != (old.tree_size, new.tree_size) or "proof" not in fields:
        raise ValueError("it is no proof for these sizes")
    return verifier.hashes(fields, "proof")


def _is_about_the_ledger(error: RefusedError) -> bool:
    return error.status < 500 and error.status not in (401, 403, 408, 429)


def _convicted(signers: verifier.Signers, one: Checkpoint, other: Checkpoint) -> list[str]:
    def has_signed(key: verifier.VerifierKey, checkpoint: Checkpoint) -> bool:
        return checkpoint.origin == key.name and any(
            (name, key_id) == (key.name, key.key_id)
            and signature_holds(key.public_key, checkpoint.text.encode(), signature)
            for name, key_id, signature in checkpoint.signatures
        )

    if one.tree_size != other.tree_size or one.root == other.root:
        return []
    return [key.key_id for keys in signers.signers for key in keys if has_signed(key, one) and has_signed(key, other)]


def _history_error(kind: type[H], remembered: Checkpoint, received: Checkpoint, why: str) -> H:
    error = kind(
        f"ledger {remembered.origin}: a checkpoint of {remembered.tree_size} blocks is remembered, "
        f"the server has one of {received.tree_size} blocks, and {why}"
    )
    error.remembered, error.received = remembered, received
    return error


def _conflict(signers: verifier.Signers, remembered: Checkpoint, received: Checkpoint, why: str) -> LedgerConflictError:
    error = _history_error(LedgerConflictError, remembered, received, f"{why}. Keep both as evidence")
    error.convicted = _convicted(signers, remembered, received)
    return error
