"""Verifies entries by their receipts, and transactions by their bundles."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import datetime
from typing import Any

from . import _verifier as verifier
from ._ledger import Ledger
from ._model import Entry, Verdict, now
from ._proofs import proving, to_entry
from ._trust import Served, Trust
from ._verifier import Checkpoint, Part, Receipt
from ._wire import Request, about_key, escaped, unless_absent
from .errors import ErasedError, Error, ForbiddenError, UnprovedError


class Prover:
    """Fetches and verifies the proofs for one client call, and fills in that call's verdict."""

    def __init__(self, trust: Trust, verdict: Verdict | None = None) -> None:
        self.trust = trust
        self.verdict = verdict or Verdict()
        self._heard: set[Ledger] = set()

    def accept(self, ledger: Ledger, checkpoint: Checkpoint, before: Checkpoint | None = None) -> None:
        """Checks a proof's checkpoint against the remembered one, and remembers it. Call after all other checks."""
        ledger.remember(checkpoint, before)
        self.rests_on(ledger, checkpoint)

    def rests_on(self, ledger: Ledger, checkpoint: Checkpoint) -> None:
        self._heard.add(ledger)
        keys = (key for signer in ledger.signers.signers for key in signer)
        self.verdict.keys.update(key.text for key in keys if checkpoint.lines_of(key.name, key.key_id))

    def check_silent(self, ledgers: Iterable[Ledger]) -> None:
        """Verifies the latest checkpoint of each given ledger from which this call has received no proof.

        Otherwise, keys that were lost in a rollback of the ledger would merely look absent.
        """
        for ledger in ledgers:
            if ledger not in self._heard:
                self.rests_on(ledger, ledger.newest())

    # ---- Receipts

    def receipt(
        self, table: str, key: bytes, sequence: int | None = None, system: Ledger | None = None
    ) -> Receipt | None:
        """Fetches and verifies a key's receipt for `sequence`, or for the revision that the server calls the newest.

        Returns None if the server reports no such revision. For a system table, `system` selects the ledger.
        """
        ledger = system or self.trust.holder(table, key)

        def prove(cosigned: bool) -> Receipt | None:
            before = ledger.floor()
            query = {"sequence": sequence, "ledger": system and system.parameter, "cosigned": cosigned}
            served = unless_absent(lambda: self._fetch(about_key("receipt", table, key, **query)))
            if served is None:
                self.check_silent([ledger])
                return None
            receipt = self._checked(ledger, served, table, key, sequence)
            self.accept(ledger, receipt.checkpoint, before)
            return receipt

        return self.trust.caught_up([ledger], prove)

    def _fetch(self, request: Request) -> Served:
        return self.trust.transport.send(request, Served.read)

    def _checked(
        self, ledger: Ledger, served: Served, table: str, key: bytes, sequence: int | None, *, past: bool = False
    ) -> Receipt:
        keyring = ledger.keyring_for_the_past() if past else self.trust.keyring()
        ledger.check_signed(served.checkpoint, served.text, keyring)
        with proving("the receipt", served.text):
            receipt = Receipt(served.text, keyring, served.fields)
        if (receipt.entry.table, receipt.entry.key) != (table, key) or sequence not in (None, receipt.sequence):
            raise UnprovedError("the receipt is for a different entry than the one requested", served.text)
        return receipt

    def entry(self, table: str, key: bytes, sequence: int | None = None) -> Entry | None:
        """Fetches and verifies a key's receipt, and returns its entry. None if the server reports none."""
        receipt = self.receipt(table, key, sequence)
        return None if receipt is None else self._entry_of(receipt)

    def listed(self, ledger: Ledger, shown: Entry, served: Served, before: Checkpoint | None) -> Entry:
        """Verifies a receipt that was embedded in a page, and returns the entry that it proves.

        `before` is the result of `Ledger.floor` from when the page was requested.
        """
        receipt = self._checked(ledger, served, shown.table, shown.key, shown.sequence)
        self.accept(ledger, receipt.checkpoint, before)
        return self._entry_of(receipt)

    def _entry_of(self, receipt: Receipt) -> Entry:
        return self.explained(to_entry(receipt.placed, receipt.value, receipt.text), receipt.entry)

    def explained(self, entry: Entry, leaf: verifier.Entry) -> Entry:
        """Returns the entry, with `erasure_sequence` set if its value is missing and the ledger proves an erasure.

        A value that is missing without a proved erasure is recorded in the verdict as "withheld".
        """
        if entry.state != "withheld":
            return entry
        erasure = self.erasure(entry) if leaf.salt_length else None  # Only a value with a salt can be erased.
        if erasure is None:
            self.verdict.unproved.add("withheld")
            return entry
        return replace(entry, erasure_sequence=erasure.sequence)

    def erasure(self, entry: Entry) -> Entry | None:
        """Returns the verified `_erasures` entry that erased an entry's value. None if the server shows none."""
        key = (entry.sequence or 0).to_bytes(8, "big")
        with suppress(ForbiddenError):  # The reader role gets a 403 if the erasure does not exist.
            found = self.receipt("_erasures", key, system=self.trust.ledger(entry.ledger_id or ""))
            if found and found.entry.kind == 1:
                return to_entry(found.placed, found.value, found.text)
        return None

    def endorsed(self, plain: Entry, policy: verifier.Policy | None, roots: str | None) -> Entry:
        """Verifies an entry again, under a checkpoint that has witness cosignatures or a trusted timestamp.

        That checkpoint may be older than the remembered one.
        """
        ledger = self.trust.holder(plain.table, plain.key)
        query = {
            "witnessed": policy is not None,
            "stamped": roots is not None,
            "cosigned": ledger.signers.threshold > 1,
        }
        served = self._fetch(about_key("receipt", plain.table, plain.key, sequence=plain.sequence, **query))
        receipt = self._checked(ledger, served, plain.table, plain.key, plain.sequence, past=True)
        with proving("the receipt", served.text):
            verifier.endorsements(receipt.checkpoint, policy, roots)
        self.accept(ledger, receipt.checkpoint)
        return self._entry_of(receipt)

    def confirm(self, shown: Entry) -> Entry:
        """Returns the verified version of an entry that the server sent without proof, or raises if the two conflict.

        The verified entry may lack the value, which can have been erased meanwhile.
        """
        what = f"entry {shown.sequence} of key {shown.key[:100]!r} in table {shown.table!r}"
        entry = self.entry(shown.table, shown.key, shown.sequence)
        if entry is None:
            raise UnprovedError(f"the server has shown {what}, and has no receipt for it")
        if shown.deleted != entry.deleted or (entry.value is not None and shown.value not in (None, entry.value)):
            raise unproved(f"the server has shown another value for {what} than its receipt has", entry)
        return entry

    # ---- Bundles

    def bundle(self, transaction_id: str) -> tuple[str, list[Part]]:
        def read(body: bytes) -> tuple[str, list[Checkpoint]]:
            return body.decode(), checkpoints_in(verifier.parse_json(body.decode()).get("parts"))

        def prove(cosigned: bool) -> tuple[str, list[Part]]:
            request = Request(f"tx/{escaped(transaction_id)}/receipt", {"cosigned": cosigned})
            text, checkpoints = self.trust.transport.send(request, read)
            self.check_signed(checkpoints, text)
            with proving("the bundle", text):
                return text, verifier.verify_bundle(text, self.trust.keyring())

        text, parts = self.trust.cosigned_if_needed(prove)
        if parts[0].outcome.key != transaction_id.encode():
            raise UnprovedError("the bundle is for a different transaction than the one requested", text)
        self.accept_parts(parts, text)
        return text, parts

    def check_signed(self, checkpoints: Iterable[Checkpoint], evidence: str) -> None:
        for checkpoint in checkpoints:
            self.trust.ledger(checkpoint.origin).check_signed(checkpoint, evidence)

    def accept_parts(self, parts: list[Part], evidence: str) -> None:
        """Checks that each key in a bundle's verified parts is in the right shard, and remembers their checkpoints."""
        for header, _, entry in (placed for part in parts for placed in part.placed):
            if not entry.table.startswith("_") and self.trust.holder(entry.table, entry.key).id != header.ledger_id:
                raise UnprovedError(f"ledger {header.ledger_id} has proved a key of another shard", evidence)
        for part in parts:  # A commit is final, so an older checkpoint of the same history suffices.
            self.accept(self.trust.ledger(part.header.ledger_id), part.checkpoint)


def checkpoints_in(parts: Any) -> list[Checkpoint]:
    """Extracts the checkpoints from the JSON of a bundle's parts, without verifying them."""
    try:
        return [Checkpoint(part["outcome"]["checkpoint"]) for part in parts or ()]
    except (KeyError, TypeError):
        raise ValueError("a part has no checkpoint") from None


def unproved(message: str, entry: Entry) -> UnprovedError:
    return UnprovedError(message, entry.receipt or "")


def exists(entry: Entry, time: datetime | None = None) -> bool:
    """Returns whether a revision is neither a deletion nor expired at `time`, which defaults to the client's clock."""
    return not entry.deleted and (entry.expires_at is None or entry.expires_at > (time or now()))


def as_answer(entry: Entry | None, time: datetime | None = None) -> Entry | None:
    """Returns the result of a get whose key has this verified entry as its newest revision.

    The result is None if the entry is a deletion or has expired. Raises if the value is erased or withheld.
    """
    if entry is None or not exists(entry, time):
        return None
    if entry.value is None:
        raise without_value(entry)
    return entry


def without_value(entry: Entry) -> Error:
    proved = f"entry {entry.sequence} of key {entry.key[:100]!r} is proved"
    error: Error
    if entry.state == "erased":
        error = ErasedError(f"{proved}, and so is the erasure of its value")
        error.status, error.code, error.state = 410, "Erased", "erased"
    else:
        hint = "The caller may lack the right to read it"
        error = unproved(f"{proved}, but the server withholds its value and proves no erasure. {hint}", entry)
        error.state = "withheld"
    return error


@contextmanager
def only_proved_erasures() -> Iterator[None]:
    """Guards a verified get: an `ErasedError` based on an HTTP status, not on a receipt, becomes an `UnprovedError`."""
    try:
        yield
    except ErasedError as error:
        if error.state is None:
            raise UnprovedError(f"the server gives no evidence, and claims an erasure instead: {error}") from error
        raise


def in_order(entries: Iterable[Entry], *, reverse: bool = False) -> Iterator[Entry]:
    """Yields the verified entries of a scan, and raises if a key is repeated or out of order."""
    previous = None
    for entry in entries:
        if previous is not None and (entry.key >= previous if reverse else entry.key <= previous):
            raise unproved(f"the server lists the key {entry.key[:100]!r} twice, or out of order", entry)
        previous = entry.key
        yield entry
