"""Compares the checkpoints of one ledger with the remembered one (docs/internals/LEDGER.md, section Receipt)."""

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
    """The member that answers may sign with a key that this client lacks. Then a majority is asked to sign."""
    if threshold == 1:
        try:
            return prove(False)
        except SignatureError:
            pass
    return prove(True)


class Growth(NamedTuple):
    """A consistency proof, not checked yet."""

    old_size: int
    new_size: int
    path: list[bytes]

    def connects(self, old: Checkpoint, new: Checkpoint) -> bool:
        fits = (self.old_size, self.new_size) == (old.tree_size, new.tree_size)
        return fits and verifier.consistency_holds(old.tree_size, new.tree_size, old.root, new.root, self.path)


class OwnWrites:
    """How many blocks each ledger has after the client's newest write, as the server has reported it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._blocks: dict[str, int] = {}

    def add(self, ledger: str, height: int) -> None:
        with self._lock:
            self._blocks[ledger] = max(self.blocks(ledger), height + 1)

    def blocks(self, ledger: str) -> int:
        return self._blocks.get(ledger, 0)


class Ledger:
    """Who may sign for a ledger, and what the client knows of it."""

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
        """The server and the store know the first ledger as None."""
        self._transport = transport
        self._store = store
        self._own = own
        self._keyring = keyring
        self.offered: deque[Growth] = deque(maxlen=64)
        """The proofs that came with the last writes. One that holds saves a request."""

    @property
    def signers(self) -> verifier.Signers:
        for name, signers in self._keyring.ledgers.items():
            if ledger_id(name) == self.id:
                return signers
        raise UnprovedError(f"no key belongs to ledger {self.id}: pass all keys that `blockdb-cli key` prints")

    def remembered(self) -> Checkpoint | None:
        return self._store.load(self.parameter)

    def floor(self) -> Checkpoint | None:
        """The checkpoint that evidence for the present must reach. It has the client's own writes."""
        remembered = self.remembered()
        return self.newest() if blocks_of(remembered) < self._own.blocks(self.id) else remembered

    def newest(self, wanted: int = 0) -> Checkpoint:
        """Fetches, checks and remembers a checkpoint of the present. The server is asked for `wanted` blocks."""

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
                received = fetch(0, cosigned)  # The server has none that is this new. Its newest is the evidence.
            self.check_signed(received, received.note)
            self.check_not_older(received, before)
            if received.tree_size < own:
                found = f"it has {received.tree_size} blocks, and this client has written block {own - 1}"
                raise UnprovedError(f"the checkpoint of ledger {self.id} is too old: {found}", received.note)
            self.remember(received, before)
            return received

        return cosigned_if_needed(self.signers.threshold, prove)

    def keyring_for_the_past(self) -> verifier.Keyring:
        """Lets a retired key count if the server proves that its checkpoint leads to the end of the key."""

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
        """Only current keys count, unless the keyring is one for the past."""
        signers = keyring.ledgers[self.signers.name] if keyring else self.signers
        try:
            received.verify(signers)
        except verifier.Refused as refused:
            # A note that is not valid may still have one valid signature, which convicts its key.
            remembered = self.remembered()
            if remembered and _convicted(signers, remembered, received):
                raise _conflict(signers, remembered, received, "their roots differ") from refused
            raise SignatureError(f"the checkpoint is not valid: {refused}", evidence) from refused

    def check_not_older(self, received: Checkpoint, before: Checkpoint | None) -> None:
        """Names a server that lags or has lost blocks, before its answer is only found too old."""
        if received.tree_size < blocks_of(before):
            self.remember(received, before)

    def remember(self, received: Checkpoint, before: Checkpoint | None = None) -> None:
        """Remembers a signed checkpoint if it continues the remembered one.

        It must reach `before`, which was remembered when it was requested. Another call may have brought a newer one.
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
