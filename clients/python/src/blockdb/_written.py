"""Verifies that the ledger contains a write exactly as it was sent.

The step numbers are those of docs/internals/LEDGER.md, section Evidence of a write.
"""

import json
import time
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

from . import _verifier as verifier
from ._author import Author, end_user_fields
from ._ledger import Growth, blocks_of
from ._model import DEFAULT, Commit, Delete, Place, Put, read_commit, to_bytes, to_time, value_bytes
from ._moment import Asked
from ._proofs import proving
from ._prover import Prover, checkpoints_in, exists, unproved
from ._state import ProvedReads
from ._trust import Trust
from ._verifier import Checkpoint, Part, Placed, Receipt, require
from ._wire import Fields, Request, lacks_route, refusal
from .errors import Error, OutcomeUnknownError, RefusedError, SignatureError, UnprovedError

ROUTE = "ledger/written"
ALL_SIGNATURES = 64
PATH_MAX = 64  # The maximum number of hashes in a valid consistency proof.
# The allowed deviation of an entry's expiry time. A TTL starts by the clock of the member that receives the write, but
# the block's timestamp comes from the leader's clock.
LIFETIME_TOLERANCE = timedelta(seconds=60)

Name = tuple[str, bytes]


def check_can_prove(trust: Trust) -> None:
    """Raises, before anything is written, if the server is too old for verified writes, or has another database."""
    try:
        trust.transport.call(Request(ROUTE, body={}), bool)
    except RefusedError as error:
        if lacks_route(error):
            error.args = (f"this server is too old for verified writes; nothing was written. It says: {error}",)
        raise
    trust.ledgers()


class _UndeclaredTableError(UnprovedError):
    """The table was never explicitly created, so no receipt proves that it is write-once.

    An existing equal value therefore does not prove the put.
    """


@dataclass(frozen=True)
class _Sent:
    value: bytes | None
    ttl: timedelta | None
    optional: bool
    """Whether this deletes a key whose first write in the transaction was a put.

    Such a delete leaves no entry if the key was absent before the transaction.
    """


@dataclass(frozen=True)
class _Evidence:
    """The server's proof of a write, parsed but not yet verified."""

    text: str
    parts: list[Any]
    request: dict[str, Any] | None
    salts: list[Any]
    checkpoints: list[Checkpoint]

    @staticmethod
    def read(body: bytes) -> "_Evidence | None":
        if Fields.of_success(body).optional("written", dict) is None:
            return None
        # Parse again without Decimal, so that json.dumps can serialise the receipts.
        fields = Fields(json.loads(body)["written"])
        parts, request = fields.required("parts", list), fields.optional("request", dict)
        require(parts, "it has no part")
        checkpoints, start = checkpoints_in(parts), fields.optional("start", dict)
        if start is not None:
            parts[0] |= {"previous": start.get("previous"), "path": start.get("path")}
        return _Evidence(body.decode(), parts, request, fields.required("salts", list), checkpoints)

    def checked(self, keyring: verifier.Keyring) -> tuple[list[Part], Receipt]:
        """Verifies the proof (steps 1 and 2). Returns its parts, and the receipt of the entry that closes the write."""
        home = Part(self.parts[0], keyring, in_bundle=False)
        if home.outcome.table != "_tx" or home.value == verifier.PLAIN_COMMIT:
            is_end = len(self.parts) == 1 and self.request is None and not home.outcome.joined
            require(is_end, "something follows the end of the batch")
            return [home], home.receipt
        parts = verifier.verify_bundle(json.dumps({"bundle": 1, "parts": self.parts}), keyring)
        if self.request is None:
            return parts, home.receipt
        request = Receipt(json.dumps(self.request), keyring)
        # Comparing the block hashes shows that the request's entry is in the same history as the commit's checkpoint.
        follows = (request.header.hash, request.sequence) == (home.header.hash, home.receipt.sequence + 1)
        require(follows and home.outcome.joined, "the request does not follow the commit")
        return parts, request


class WriteCheck:
    """Verifies one batch or transaction. It is created before anything is sent, and records each write."""

    def __init__(self, prover: Prover, author: Author) -> None:
        self._prover = prover
        self._author = author
        self._began = time.monotonic()
        self._sent: dict[Name, _Sent] = {}  # The last write of each key.
        self._put_first: dict[Name, bool] = {}
        self._attached: _Evidence | None = None

    def sent(self, write: Put | Delete) -> None:
        name = write.table, to_bytes(write.key)
        put_first = self._put_first.setdefault(name, isinstance(write, Put))
        if write.if_sequence is not None or (isinstance(write, Put) and write.if_absent):
            self._prover.verdict.unproved.add("conditions")
        if isinstance(write, Put):
            self._sent[name] = _Sent(value_bytes(write.value), write.ttl, optional=False)
        else:
            self._sent[name] = _Sent(None, None, optional=put_first)

    def send(self, write: Request) -> Commit:
        """Sends the write request, and requests the proof in the same response. Older servers omit the proof."""
        trust = self._prover.trust
        home = trust.holder(*next(iter(self._sent)))

        def read(body: bytes) -> Commit:
            fields = Fields.of_success(body)
            self._attached = _Evidence.read(body)
            for proof in fields.objects("consistency") if self._attached else ():
                path = verifier.hashes({"proof": proof.required("proof", list)[:PATH_MAX]}, "proof")
                home.offered.append(Growth(proof.required("old_size", int), proof.required("new_size", int), path))
            return read_commit(fields)

        asked = {"_signatures": min(trust.signatures, ALL_SIGNATURES), "_since": blocks_of(home.remembered())}
        return trust.transport.send(replace(write, query={**write.query, **asked, **trust.trusted_keys()}), read)

    def _attached_if_signed(self) -> _Evidence | None:
        if self._attached:
            try:
                self._prover.check_signed(self._attached.checkpoints, self._attached.text)
            except SignatureError:  # The first members to sign are not the trusted ones, so request all signatures.
                self._prover.trust.signatures = ALL_SIGNATURES
                return None
        return self._attached

    def batch(self, request_id: str, claimed: Commit) -> Commit:
        """Verifies a batch that the server has acknowledged. The `claimed` commit serves only to locate the proof."""
        try:
            body = {"request_id": request_id, "ledger": claimed.ledger_id, **end_user_fields(self._author)}
            commit = self._prove(body, request_id, False)
        except (Error, OSError, RuntimeError) as error:
            if isinstance(error, _UndeclaredTableError) and claimed.existing:
                message = "the server says that the key already has this value; this request wrote nothing, and "
                raise refusal(409, Fields({"error": "DuplicateKey", "message": f"{message}{error}"})) from None
            unknown = OutcomeUnknownError(
                f"the write with the request id {request_id} is acknowledged, not verified. "
                f"It may have been done: {error}"
            )
            unknown.request_id = request_id
            raise unknown from error
        assert commit
        return commit

    def transaction(self, transaction_id: str) -> Commit | None:
        """Verifies a transaction that the server has acknowledged. Returns None if the transaction left no entry."""
        self._prover.verdict.unproved.add("conditions")
        try:
            return self._prove({"tx_id": transaction_id}, transaction_id, True) if self._sent else None
        except (Error, OSError, RuntimeError) as error:
            unknown = OutcomeUnknownError(
                f"the transaction {transaction_id} is acknowledged, not verified. It may have been committed: {error}"
            )
            unknown.transaction_id = transaction_id
            raise unknown from error

    def _prove(self, body: dict[str, object], random_id: str, is_transaction: bool) -> Commit | None:
        trust = self._prover.trust

        def fetch(cosigned: bool) -> _Evidence | None:
            evidence = trust.transport.send(Request(ROUTE, {"cosigned": cosigned}, body), _Evidence.read)
            if evidence:
                self._prover.check_signed(evidence.checkpoints, evidence.text)
            return evidence

        evidence = self._attached_if_signed() or trust.cosigned_if_needed(fetch)
        parts: list[Part] = []
        own: dict[Name, Placed] = {}
        if evidence:
            with proving("the evidence of the write", evidence.text):
                parts, closing = evidence.checked(trust.keyring())
                author = closing.entry.author
                table, key = ("_tx", random_id) if is_transaction else ("_requests", f"{author}\0{random_id}")
                is_fresh = (closing.entry.table, closing.entry.key) == (table, key.encode())
                require(is_fresh, "it is about another request than this one")
                own = self._compare(parts, evidence.salts)
        places = {
            name: own.get(name) or self._existing(name, sent)
            for name, sent in self._sent.items()
            if name in own or not (sent.optional and is_transaction)
        }
        if evidence:
            self._prover.accept_parts(parts, evidence.text)
            if not parts[0].shows_start:
                self._prove_start(parts[0], random_id if is_transaction else None)
        for name in self._sent.keys() - places.keys():
            self._prove_absent(*name, parts)
        return _commit(places, own, parts[0] if parts else None, is_transaction) if places else None

    def _compare(self, parts: list[Part], salts: list[Any]) -> dict[Name, Placed]:
        """Checks that each proved entry equals a write that was sent (step 4). Returns the entries by key."""
        entries = [placed for part in parts for placed in part.placed]
        require(len(salts) == len(entries), f"it has {len(salts)} salts for {len(entries)} entries")
        tolerance = LIFETIME_TOLERANCE + timedelta(seconds=time.monotonic() - self._began)
        own: dict[Name, Placed] = {}
        for placed, salt in zip(entries, salts, strict=True):
            entry, which = placed.entry, f"entry {placed.sequence}"
            name, foreign = (entry.table, entry.key), f"{which} is none of the writes that were sent"
            sent = verifier.present(self._sent.get(name), foreign)
            require(name not in own and (entry.kind == 2) == (sent.value is None), foreign)
            named = end_user_fields(Author.parse(entry.author))
            require(named == end_user_fields(self._author), f"{which} has another end user or reference than was sent")
            if sent.value is not None:
                require(salt is not None, f"the value of {which} is erased by now, so it cannot be compared")
                verifier.check_value(entry, sent.value, verifier.canonical_base64(salt, "a salt"))
            lifetime = timedelta(microseconds=entry.expires_at - parts[0].header.timestamp)
            require(
                entry.expires_at and abs(lifetime - sent.ttl) <= tolerance if sent.ttl else not entry.expires_at,
                f"{which} has another expiry than was sent",
            )
            own[name] = placed
        return own

    def _prove_start(self, shown: Part, transaction_id: str | None) -> None:
        """Handles a proof that does not show where the write's entries begin (step 8).

        A transaction's bundle shows that. A batch has no bundle, so the verdict records that it may have other writes.
        """
        if transaction_id is None:
            self._prover.verdict.unproved.add("other-writes")
            return
        try:
            text, (home, *_) = self._prover.bundle(transaction_id)
        except RefusedError as error:
            raise UnprovedError("the server does not show where the transaction begins: upgrade the server") from error
        if (home.first, home.receipt.sequence) != (shown.first, shown.receipt.sequence):
            raise UnprovedError("the transaction has other writes than those that were sent", text)

    def _prove_absent(self, table: str, key: bytes, parts: list[Part]) -> None:
        """Verifies a transaction's delete that left no entry (step 7).

        A key that was absent, and is put and then deleted, gets no entry. Only a state proof can show that the key is
        absent. Without one, the verdict records the delete as unproved.
        """
        trust = self._prover.trust
        part = next((each for each in parts if each.header.ledger_id == trust.holder(table, key).id), None)
        with suppress(RefusedError):
            newest = ProvedReads(trust).newest(Prover(trust), table, key, Asked((part.header.height,) if part else ()))
            if newest is None or not exists(newest, to_time(part.header.timestamp) if part else None):
                return
            if part and (newest.sequence or 0) < part.receipt.sequence:
                raise unproved(f"{key[:100]!r} in table {table!r} still has its value, but a delete was sent", newest)
        self._prover.verdict.unproved.add("deletes")

    def _existing(self, name: Name, sent: _Sent) -> Placed:
        """Verifies a put that added no entry because its key already has the value (step 6). Returns that entry.

        The table must be write-once. In a versioned table, the equal value could be an outdated revision.
        """
        table, key = name
        missing = f"the server proves no entry for the write of {key[:100]!r} in table {table!r}"
        receipt = self._prover.receipt(table, key) if sent.value is not None and not sent.ttl else None
        if receipt is None or receipt.value != sent.value or receipt.entry.expires_at:
            raise UnprovedError(missing, receipt.text if receipt else "")
        if table != DEFAULT:
            ledger = self._prover.trust.holder(table, key)
            rules = self._prover.receipt("_tables", table.encode(), system=ledger)
            if rules is None:
                raise _UndeclaredTableError(f"nothing is proved, because nobody has created table {table!r}")
            if not _is_write_once(rules.value):
                raise UnprovedError(missing, receipt.text)
        return receipt.placed


def _is_write_once(rules: bytes | None) -> bool:
    try:
        return Fields(json.loads(rules or b"")).required("policy", str) == "write-once"
    except ValueError:
        return False


def _commit(places: dict[Name, Placed], own: dict[Name, Placed], home: Part | None, is_transaction: bool) -> Commit:
    header, sequence, _ = home.receipt.placed if home and is_transaction else next(iter(places.values()))
    return Commit(
        ledger_id=header.ledger_id,
        sequence=sequence,
        height=header.height,
        block_hash=header.hash.hex(),
        timestamp=to_time(header.timestamp),
        existing=not own,
        transaction_id=home.outcome.key.decode(errors="replace") if home and home.outcome.table == "_tx" else None,
        places=tuple(_place(placed, existing=name not in own) for name, placed in places.items()),
    )


def _place(placed: Placed, *, existing: bool) -> Place:
    header, sequence, entry = placed
    return Place(
        table=entry.table,
        key=entry.key,
        ledger_id=header.ledger_id,
        sequence=sequence,
        height=header.height,
        timestamp=to_time(header.timestamp),
        existing=existing,
    )
