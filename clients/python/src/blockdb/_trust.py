"""The client's trusted public keys, and the ledgers (shards) that it learns from the signed shard layout."""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from . import _verifier as verifier
from ._checkpoints import FileStore, MemoryStore
from ._ledger import Ledger, OwnWrites, cosigned_if_needed
from ._model import Commit
from ._proofs import keyring_of, ledger_id, proving
from ._transport import Transport
from ._verifier import Checkpoint
from ._wire import about_key, unless_absent
from .errors import Error, ForbiddenError, StaleCheckpointError, UnprovedError

T = TypeVar("T")

KEY_IDS_MAX = 400
"""The most key ids sent with a write. Beyond that, none are sent, as some proxies reject long request lines."""


@dataclass(frozen=True)
class Served:
    """A parsed receipt from the server, not yet verified."""

    text: str
    fields: dict[str, Any]
    checkpoint: Checkpoint

    @staticmethod
    def read(body: bytes) -> "Served":
        fields = verifier.parse_json(text := body.decode())
        verifier.require(set(fields) == verifier.FIELDS, "fields of the receipt are missing or unknown")
        return Served(text, fields, verifier.parse_checkpoint(fields["checkpoint"]))

    def first_keys(self) -> list[str]:
        """Parses this receipt's value as the shard layout, and returns the first public key of each shard."""
        with proving("the layout of the shards", self.text):
            verifier.require((self.fields["table"], self.fields["key"]) == ("_shards", "bGF5b3V0"), "wrong key")
            value = verifier.canonical_base64(self.fields["value"], "its value")
            replicas, *keys = value.decode(errors="replace").split("\n")
            verifier.require(re.fullmatch("[1-9][0-9]*", replicas), "it does not begin with the number of replicas")
            ledgers = {ledger_id(verifier.VerifierKey(key).name) for key in keys}
            verifier.require(2 <= len(ledgers) == len(keys) <= 64, "it does not name 2 to 64 different ledgers")
        return keys


class Trust:
    """The verification state that all calls of one client share: public keys, shard layout and checkpoints."""

    def __init__(
        self, transport: Transport, signers: list[list[str]], threshold: int, store: MemoryStore | FileStore
    ) -> None:
        self.transport = transport
        self.given = list(dict.fromkeys(ledger_id(key) for keys in signers for key in keys))
        """The ids of the ledgers for which the user supplied public keys."""
        self.signatures = threshold
        """The number of members' signatures to request for the proof in a write's response."""
        self._signers = signers
        self._threshold = threshold
        self._store = store
        self._own = OwnWrites()
        self._keyring = keyring_of(signers, threshold)
        self._related = self.given
        self._learned: tuple[list[Ledger], verifier.Keyring] | None = None

    def ledgers(self) -> list[Ledger]:
        """Returns the database's ledgers in shard order. The first call fetches and verifies the shard layout."""
        return self._database()[0]

    def keyring(self) -> verifier.Keyring:
        return self._database()[1]

    def trusted_keys(self) -> dict[str, str | int]:
        """Returns query parameters that make the server reject a write which the client's keys could not verify."""
        ids = sorted(key.key_id for key in self.keyring().all_keys() if not key.end)
        return {"_keys": ".".join(ids), "_threshold": self._threshold} if 0 < len(ids) <= KEY_IDS_MAX else {}

    def holder(self, table: str, key: bytes) -> Ledger:
        ledgers = self.holders(table)
        return ledgers[verifier.shard_of(table, key, len(ledgers))]

    def holders(self, table: str) -> list[Ledger]:
        """Returns the ledgers that store a table. Each shard has its own system tables; the client reads shard 0's."""
        return self.ledgers()[:1] if table.startswith("_") else self.ledgers()

    def ledger(self, name: str) -> Ledger:
        """Returns the ledger with the given id or checkpoint origin. Raises if the database has no such ledger."""
        for ledger in self.ledgers():
            if ledger.id == name[-32:]:
                return ledger
        raise self._another_database(f"a proof comes from ledger {name}")

    def _database(self) -> tuple[list[Ledger], verifier.Keyring]:
        if self._learned is None:
            ids, keyring = self.cosigned_if_needed(self._learn)
            self._learned = [self._ledger(keyring, ids, shard) for shard in range(len(ids))], keyring
        return self._learned

    def _ledger(self, keyring: verifier.Keyring, ids: list[str], shard: int) -> Ledger:
        return Ledger(self.transport, self._store, self._own, keyring, ids, shard)

    def _layout(self, cosigned: bool) -> Served | None:
        request = about_key("receipt", "_shards", b"layout", cosigned=cosigned)
        try:
            return unless_absent(lambda: self.transport.send(request, Served.read))
        except ForbiddenError:
            return None

    def _learn(self, cosigned: bool) -> tuple[list[str], verifier.Keyring]:
        """Fetches and verifies the shard layout. Returns the ledger ids in shard order, and a keyring for them.

        The layout must be consistent with shard 0's remembered checkpoint. Otherwise a server could substitute new
        ledgers for the other shards.
        """
        layout = self._layout(cosigned)
        if layout is None:
            if len(self.given) > 1:
                raise self._another_database("the server has no shards")
            return self.given, self._keyring
        first_keys = layout.first_keys()
        ids = [ledger_id(key) for key in first_keys]
        if not set(self.given) <= set(ids):
            raise self._another_database(f"the server's ledgers are {ids}")
        first = self._ledger(self._keyring, ids, 0)
        first.check_signed(layout.checkpoint, layout.text)
        with proving("the receipt", layout.text):
            verifier.Receipt(layout.text, self._keyring)
        first.remember(layout.checkpoint)
        # Trust the layout's keys only if no known key is retired. Otherwise another shard's first key may be retired
        # too.
        follows = self._threshold == 1 and not any(key.end for key in self._keyring.all_keys())
        added = [[key] for key in first_keys if follows and ledger_id(key) not in self.given]
        return ids, keyring_of(self._signers + added, self._threshold)

    def wrote(self, commit: Commit) -> None:
        """Records an unverified write, so that later verified reads must include it."""
        self.check_related(commit.ledger_id)
        self._own.add(commit.ledger_id, commit.height)

    def check_related(self, ledger: str | None) -> None:
        """Raises if the ledger id in an unverified response belongs to another database.

        This detects misconfiguration, not a dishonest server.
        """
        if ledger not in self._related:
            try:
                layout = self._layout(cosigned=False)
            except (Error, RuntimeError):
                return  # A completed write must not fail just because this lookup fails.
            named = [ledger_id(key) for key in layout.first_keys()] if layout else []
            if not {ledger, *self.given} <= set(named):
                raise self._another_database(f"the server's ledger is {ledger!r}")
            self._related = named

    def _another_database(self, found: str) -> UnprovedError:
        return UnprovedError(f"{found}, and the keys are for {self.given}: it is another database")

    def cosigned_if_needed(self, prove: Callable[[bool], T]) -> T:
        return cosigned_if_needed(self._threshold, prove)

    def caught_up(self, ledgers: Sequence[Ledger], prove: Callable[[bool], T]) -> T:
        """Calls `prove`, and retries once if the server's proof is older than a remembered checkpoint."""
        try:
            return self.cosigned_if_needed(prove)
        except StaleCheckpointError:
            for ledger in ledgers:
                ledger.newest()  # Make a lagging replica catch up, or raise if it cannot.
            return self.cosigned_if_needed(prove)
