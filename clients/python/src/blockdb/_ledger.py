"""Checks that a ledger's checkpoints are consistent with the one that the client remembers.

See docs/internals/LEDGER.md, section Receipt.
"""

import functools
import threading
from collections import deque
from collections.abc import Callable
from typing import NamedTuple, TypeVar

from . import _verifier as verifier
from ._checkpoints import FileStore, MemoryStore
from ._proofs import ledger_id, signature_holds
from ._transport import Transport
from ._verifier import Checkpoint
from ._wire import Request
from .errors import (
    HistoryError,
    LedgerConflictError,
    MalformedAnswerError,
    RefusedError,
    SignatureError,
    StaleCheckpointError,
    UnprovedError,
)

T = TypeVar("T")
H = TypeVar("H", bound=HistoryError)


def cosigned_if_needed(threshold: int, prove: Callable[[bool], T]) -> T:
    """Calls `prove` without requesting cosignatures if that can suffice, and otherwise with them.

    Even with a threshold of 1, the responding member may sign with a key that this client lacks. `prove(True)` then
    requests the signatures of a majority of the members.
    """
    if threshold == 1:
        try:
            return prove(False)
        except SignatureError:
            pass
    return prove(True)


class Growth(NamedTuple):
    """A consistency proof between two tree sizes, not yet verified."""

    old_size: int
    new_size: int
    path: list[bytes]

    def connects(self, old: Checkpoint, new: Checkpoint) -> bool:
        fits = (self.old_size, self.new_size) == (old.tree_size, new.tree_size)
        return fits and verifier.consistency_holds(old.tree_size, new.tree_size, old.root, new.root, self.path)


class OwnWrites:
    """For each ledger, the block count that includes this client's latest write, as the server reported it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._blocks: dict[str, int] = {}

    def add(self, ledger: str, height: int) -> None:
        with self._lock:
            self._blocks[ledger] = max(self.blocks(ledger), height + 1)

    def blocks(self, ledger: str) -> int:
        return self._blocks.get(ledger, 0)


class Ledger:
    """The client's state for one ledger: the trusted signers, and the remembered checkpoint."""

    def __init__(
        self,
        transport: Transport,
        store: MemoryStore | FileStore,
        own: OwnWrites,
        keyring: verifier.Keyring,
        ledgers: list[str],
        shard: int,
    ) -> None:
        self.id = ledgers[shard]
        self.shard = shard
        self.parameter = self.id if shard else None
        """The ledger's id in requests and in the checkpoint store, which is None for shard 0."""
        self._transport = transport
        self._store = store
        self._own = own
        self._keyring = keyring
        self.offered: deque[Growth] = deque(maxlen=64)
        """Consistency proofs that came with recent responses. Finding a valid one here saves a request."""

    @property
    def signers(self) -> verifier.Signers:
        for name, signers in self._keyring.ledgers.items():
            if ledger_id(name) == self.id:
                return signers
        raise UnprovedError(f"no key belongs to ledger {self.id}: pass all keys that `blockdb-cli key` prints")

    def remembered(self) -> Checkpoint | None:
        return self._store.load(self.parameter)

    def floor(self) -> Checkpoint | None:
        """Returns the checkpoint that proofs of the current state must be at least as new as, or None if there is none.

        It is the remembered checkpoint, refreshed first if that does not yet cover the client's own writes.
        """
        remembered = self.remembered()
        return self.newest() if blocks_of(remembered) < self._own.blocks(self.id) else remembered

    def newest(self, wanted: int = 0) -> Checkpoint:
        """Fetches, verifies and remembers the latest checkpoint, requesting one with at least `wanted` blocks."""

        def fetch(at_least: int, cosigned: bool) -> Checkpoint:
            query = {"ledger": self.parameter, "at_least": at_least or None, "cosigned": cosigned}
            request = Request("ledger/checkpoint", query, accept="text/plain, application/problem+json")
            return self._transport.send(request, lambda body: Checkpoint(body.decode()))

        def prove(cosigned: bool) -> Checkpoint:
            before, own = self.remembered(), self._own.blocks(self.id)
            at_least = max(blocks_of(before), own, wanted)
            try:
                received = fetch(at_least, cosigned)
            except RefusedError as error:
                if not at_least or not _is_about_the_ledger(error):
                    raise
                # The server has no checkpoint that new. Fetch its latest as evidence of that.
                received = fetch(0, cosigned)
            self.check_signed(received, received.note)
            self.check_not_older(received, before)
            if received.tree_size < own:
                found = f"it has {received.tree_size} blocks, and this client has written block {own - 1}"
                raise UnprovedError(f"the checkpoint of ledger {self.id} is too old: {found}", received.note)
            self.remember(received, before)
            return received

        return cosigned_if_needed(self.signers.threshold, prove)

    def keyring_for_the_past(self) -> verifier.Keyring:
        """Returns a keyring that also accepts retired keys, for proofs about the past.

        A retired key counts only if the server proves that the signed checkpoint is a prefix of the key's last valid
        tree.
        """

        @functools.cache
        def paths(checkpoint: Checkpoint, end: verifier.KeyEnd) -> list[list[bytes]]:
            sizes = checkpoint.tree_size, end.size
            request = Request("ledger/consistency", {"ledger": self.parameter, "from": sizes[0], "to": sizes[1]})
            try:
                return [self._transport.send(request, lambda body: _read_path(body, *sizes))]
            except RefusedError as error:
                if not _is_about_the_ledger(error):
                    raise
                return []

        return self._keyring.for_the_past(verifier.RetiredKeys(paths))

    def check_signed(self, received: Checkpoint, evidence: str, keyring: verifier.Keyring | None = None) -> None:
        """Verifies a checkpoint's signatures. Retired keys count only with a `keyring` from `keyring_for_the_past`."""
        signers = keyring.ledgers[self.signers.name] if keyring else self.signers
        try:
            received.verify(signers)
        except verifier.Refused as refused:
            # A rejected checkpoint may still have one valid signature, which can prove that its key signed a fork.
            remembered = self.remembered()
            if remembered and _convicted(signers, remembered, received):
                raise _conflict(signers, remembered, received, "their roots differ") from refused
            raise SignatureError(f"the checkpoint is not valid: {refused}", evidence) from refused

    def check_not_older(self, received: Checkpoint, before: Checkpoint | None) -> None:
        """Raises a `HistoryError` if `received` has fewer blocks than `before`.

        That error shows whether the server lags or has lost blocks. Later checks would only report a result that is too
        old.
        """
        if received.tree_size < blocks_of(before):
            self.remember(received, before)

    def remember(self, received: Checkpoint, before: Checkpoint | None = None) -> None:
        """Checks that a verified checkpoint is consistent with the remembered one, and stores it if it is newer.

        `before` is the checkpoint that was remembered when the request was sent, and `received` must be at least as
        new. It may be older than the one remembered now, which a concurrent call may have advanced.
        """
        while True:
            remembered = self.remembered()
            if remembered:
                self._check_same_history(remembered, received)
                if blocks_of(before) > received.tree_size:
                    raise _history_error(StaleCheckpointError, remembered, received, "it is out of date")
                if remembered.tree_size >= received.tree_size:
                    return
            if self._store.replace(self.parameter, remembered, received):
                return

    def _check_same_history(self, remembered: Checkpoint, received: Checkpoint) -> None:
        if ledger_id(remembered.origin) != ledger_id(received.origin):
            raise UnprovedError(
                f"the remembered checkpoint belongs to ledger {remembered.origin}, but the server's to "
                f"{received.origin}. Give each database its own checkpoint_file",
                received.note,
            )
        old, new = sorted((remembered, received), key=blocks_of)
        if old.tree_size < new.tree_size and any(proof.connects(old, new) for proof in self.offered.copy()):
            return
        path: list[bytes] = []
        if 0 < old.tree_size < new.tree_size:
            query = {"ledger": self.parameter, "from": old.tree_size, "to": new.tree_size}
            try:
                path = self._transport.send(
                    Request("ledger/consistency", query), lambda body: _read_path(body, old.tree_size, new.tree_size)
                )
            except (RefusedError, MalformedAnswerError) as error:
                if isinstance(error, RefusedError) and not _is_about_the_ledger(error):
                    raise
                raise _conflict(self.signers, remembered, received, f"no proof connects them ({error})") from error
        if not verifier.consistency_holds(old.tree_size, new.tree_size, old.root, new.root, path):
            raise _conflict(self.signers, remembered, received, "they belong to different histories")


def blocks_of(checkpoint: Checkpoint | None) -> int:
    return checkpoint.tree_size if checkpoint else 0


def _read_path(body: bytes, old_size: int, new_size: int) -> list[bytes]:
    fields = verifier.parse_json(body.decode())
    if (fields.get("old_size"), fields.get("new_size")) != (old_size, new_size) or "proof" not in fields:
        raise ValueError("it is no proof for these sizes")
    return verifier.hashes(fields, "proof")


def _is_about_the_ledger(error: RefusedError) -> bool:
    return not error.foreign and error.status < 500 and error.status not in (401, 403, 408, 429)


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
    cure = "If the owner confirms that a restore has lost blocks, delete the remembered checkpoint from its store"
    error = _history_error(LedgerConflictError, remembered, received, f"{why}. Keep both as evidence. {cure}")
    error.convicted = _convicted(signers, remembered, received)
    return error
