"""The client."""

import os
import ssl
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from typing import TypeVar

from ._checkpoints import FileStore, MemoryStore
from ._connection import Pool, Server
from ._listing import Page, Range, paged, with_values
from ._model import (
    DEFAULT,
    Commit,
    Data,
    Delete,
    Entry,
    Policy,
    Put,
    Table,
    read_entry,
    read_found,
    read_table,
    to_bytes,
)
from ._proofs import Keys, read_policy, read_signers
from ._state import ProvedReads, unprovable
from ._transaction import Transaction, transact
from ._transport import Transport
from ._trust import Trust
from ._verifier import Checkpoint
from ._watch import Watch
from ._wire import Fields, Request, about_key, encoded, escaped
from ._writer import Writer
from .errors import NotFoundError

T = TypeVar("T")


class Client:
    """A client of one server, or of several members of one cluster. Any number of threads can share it.

    With `keys`, every read checks the receipt of each entry that it returns, unless you pass `verify=False`. Without
    them nothing is verified, and a read with `verify=True` raises a ValueError.

    With `proved=True`, `get`, `history` and `scan` also prove that nothing is missing. They need a proved table, and
    their answers have the client's own writes. A read that cannot be proved raises, unless you pass `verify=False`.

    Args:
        urls: The addresses, such as `http://localhost:8080`. When one fails, the client turns to the next.
        keys: The ledger's public keys, from its owner: the text that `blockdb-cli key` prints, or the `Path` of a
            file with it. Each paragraph is one signer. In a list of texts or paths, each item is one signer.
        threshold: How many signers must have signed a checkpoint.
        checkpoint_file: Keeps the newest trusted checkpoint across restarts. Otherwise it is kept in memory.
        proved: Demands a proof of state for every read.
        token: An API token, or a function that returns the current one before each attempt.
        auth: The name and the password of a principal.
        tls: The trusted authorities and the client's own certificate. The default trusts those of the system.
        timeout: The seconds that one attempt may take, from sending to the end of the answer.
        connect_timeout: The seconds that opening a connection may take.
        retry_for: For how many seconds after the start of a request another attempt may start.
    """

    def __init__(
        self,
        urls: str | Iterable[str],
        *,
        keys: Keys | None = None,
        threshold: int = 1,
        checkpoint_file: str | os.PathLike[str] | None = None,
        proved: bool = False,
        token: str | Callable[[], str] | None = None,
        auth: tuple[str, str] | None = None,
        tls: ssl.SSLContext | None = None,
        timeout: float = 15,
        connect_timeout: float = 5,
        retry_for: float = 60,
    ) -> None:
        servers = [Server(url) for url in ([urls] if isinstance(urls, str) else urls)]
        if not servers:
            raise ValueError("a client needs the address of a server, such as http://localhost:8080")
        if timeout <= 0 or connect_timeout <= 0 or retry_for < 0:
            raise ValueError("timeout and connect_timeout must be positive, and retry_for must not be negative")
        if keys is None and (threshold != 1 or checkpoint_file is not None or proved):
            raise ValueError("threshold, checkpoint_file and proved need the ledger's public keys: pass keys=")
        if token is not None and auth is not None:
            raise ValueError("pass token or auth, not both")
        if tls and not all(server.secure for server in servers):
            raise ValueError("tls is given, so all addresses must begin with https://")
        if not tls and any(server.secure for server in servers):
            tls = ssl.create_default_context()

        def authorization() -> str | None:
            if auth:
                return "Basic " + encoded(":".join(auth).encode())
            return None if token is None else "Bearer " + (token() if callable(token) else token).strip()

        self._transport = Transport(servers, Pool(tls, connect_timeout), authorization, timeout, retry_for)
        store = MemoryStore() if checkpoint_file is None else FileStore(checkpoint_file)
        self._trust = None if keys is None else Trust(self._transport, read_signers(keys), threshold, store)
        self._proved = ProvedReads(self._required_trust()) if proved else None
        self._writer = Writer(self._transport, self._trust.given[0] if self._trust else None)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends running calls and watches, and closes the connections. Later calls raise a RuntimeError."""
        self._transport.close()

    # ---- Writing

    def put(
        self,
        key: Data,
        value: Data,
        *,
        table: str = DEFAULT,
        ttl: timedelta | None = None,
        if_sequence: int | None = None,
        if_absent: bool = False,
        request_id: str | None = None,
    ) -> Commit:
        """Puts a key, and returns when that is durable.

        Args:
            ttl: In a versioned table, the revision expires after this time.
            if_sequence: Writes only if this is the key's newest revision, and raises a `ConflictError` otherwise.
            if_absent: Writes only if the key is absent, and raises a `ConflictError` otherwise.
            request_id: The server does a write with the same id only once in 24 hours. The client makes its own ids.
        """
        put = Put(key, value, table=table, ttl=ttl, if_sequence=if_sequence, if_absent=if_absent)
        return self.batch([put], request_id=request_id)

    def delete(
        self, key: Data, *, table: str = DEFAULT, if_sequence: int | None = None, request_id: str | None = None
    ) -> Commit:
        """Deletes a key of a versioned table. Its history stays. The arguments are those of `put`."""
        return self.batch([Delete(key, table=table, if_sequence=if_sequence)], request_id=request_id)

    def batch(self, operations: Iterable[Put | Delete], *, request_id: str | None = None) -> Commit:
        """Writes all operations or none. All their conditions must hold."""
        commit = self._writer.write(list(operations), request_id)
        if self._proved:
            self._proved.wrote(commit)
        if self._trust:
            self._trust.check_related(commit.ledger_id)
        return commit

    def transaction(self, *, read_only: bool = False) -> Transaction:
        """Begins a transaction. With `read_only` it reads any amount at one moment, and meets no conflict."""
        return Transaction(self._transport, self._trust, self._proved, read_only)

    def transact(self, work: Callable[[Transaction], T]) -> T:
        """Runs a function in a transaction, commits it, and returns the function's result.

        After a conflict or a lost connection the function runs again, for as long as `retry_for` allows.
        """
        return transact(self._transport, self._trust, self._proved, work)

    # ---- Tables

    def tables(self) -> list[Table]:
        """All tables. This is not verified."""
        return self._writer.tables()

    def create_table(
        self, name: str, *, policy: Policy = "write-once", erasable: bool = False, proved: bool = False
    ) -> Table:
        """Creates a table. Creating it again with the same properties has no effect."""
        body: dict[str, object] = {"name": name, "policy": policy, "erasable": erasable, "proved": proved}
        return self._transport.call(self._writer.request("tables", body), read_table)

    def set_proved(self, table: str, proved: bool = True) -> Table:
        """Switches a table's proofs of state on or off. The server reads its entries in the background."""
        request = self._writer.request(f"tables/{escaped(table)}", {"proved": proved})
        return self._transport.call(replace(request, whole_body=True), read_table)

    def create_index(self, table: str, name: str, fields: str, *, unique: bool = False) -> None:
        """Declares an index for `find` on fields such as `customer.id, date:desc`. The table must exist."""
        body: dict[str, object] = {"table": table, "name": name, "fields": fields, "unique": unique}
        self._transport.call(self._writer.request("indexes", body), bool)

    # ---- Reading

    def get(
        self, key: Data, *, table: str = DEFAULT, at: int | datetime | None = None, verify: bool | None = None
    ) -> Entry | None:
        """The value of a key, now or `at` an earlier height or time. Returns None if the key is absent.

        Only a client with `proved=True` proves absence, and that the revision is the newest one.
        """
        if self._proved and verify is not False:
            return self._proved.get(table, to_bytes(key), at)
        raw, trust, at = to_bytes(key), self._verifier(verify), _in_utc(at)
        if trust and at is None:
            entry = trust.receipt(table, raw)
            if entry is None or entry.deleted:
                return None
            if entry.value is not None and entry.expires_at is None:
                return entry
            # Only the server can say whether the entry has expired by its clock, or why the value is withheld.
        try:
            request = about_key("get", table, raw, at=_moment(at))
            entry = self._transport.call(request, lambda found: read_found(found, table, raw))
        except NotFoundError:
            if trust:
                trust.check_current(table, raw)
            return None
        if trust:
            return trust.confirm(entry, at)
        if self._trust:
            self._trust.check_related(entry.ledger_id)
        return entry

    def scan(
        self,
        *,
        table: str = DEFAULT,
        prefix: Data | None = None,
        start: Data | None = None,
        stop: Data | None = None,
        reverse: bool = False,
        at: int | Sequence[int] | datetime | None = None,
        page_size: int | None = None,
        verify: bool | None = None,
    ) -> Iterator[Entry]:
        """The entries with a prefix, or from `start` to before `stop`, at one moment and in the order of their keys.

        Only a client with `proved=True` proves that the list is complete, once the iterator has ended. Then each shard
        answers at a moment of its own, and `at` has one height for each shard.
        """
        wanted = Range.of(table, prefix, start, stop)
        if self._proved and verify is not False:
            if reverse:
                raise unprovable("a reversed list", "reverse the result, or pass verify=False")
            return self._proved.scan(wanted, at, page_size)
        if isinstance(at, Sequence):
            raise ValueError("only a proved scan takes several heights as at")
        return self._select("scan", wanted, at, verify, reverse=reverse, limit=page_size)

    def find(
        self,
        where: str | None = None,
        *,
        table: str = DEFAULT,
        order: str | None = None,
        scan_limit: int | None = None,
        at: int | datetime | None = None,
        page_size: int | None = None,
        verify: bool | None = None,
    ) -> Iterator[Entry]:
        """The entries whose JSON values fit conditions such as `total >= 1000`. Use `quote` for input from users.

        It is not proved that the list is complete or in order, or that its entries fit the conditions.
        """
        if self._proved and verify is not False:
            raise unprovable("find", "scan a prefix, or pass verify=False")
        query = {"where": where, "order": order, "scan_limit": scan_limit, "limit": page_size}
        return self._select("find", Range(table), at, verify, **query)

    def _select(
        self, route: str, wanted: Range, at: int | datetime | None, verify: bool | None, **query: object
    ) -> Iterator[Entry]:
        trust, at = self._verifier(verify), _in_utc(at)

        def fetch(cursor: str | None) -> Page:
            page = {"cursor": cursor} if cursor else {"at": _moment(at)}  # A cursor contains its moment.
            return self._transport.call(Request(route, {**wanted.parameters(), **query, **page}), wanted.read_page)

        return trust.confirm_all(paged(fetch), at) if trust else paged(fetch)

    def history(
        self, key: Data, *, table: str = DEFAULT, page_size: int | None = None, verify: bool | None = None
    ) -> Iterator[Entry]:
        """All revisions of a key, the oldest first, also deletions.

        Only a client with `proved=True` proves that the list is complete, once the iterator has ended.
        """
        if self._proved and verify is not False:
            return self._proved.history(table, to_bytes(key), page_size)
        raw, trust = to_bytes(key), self._verifier(verify)

        def read(page: Fields) -> Page:
            revisions = [read_entry(each, table, raw) for each in with_values(page, "revisions")]
            return revisions, page.optional("cursor", str)

        def fetch(cursor: str | None) -> Page:
            try:
                return self._transport.call(about_key("history", table, raw, cursor=cursor, limit=page_size), read)
            except NotFoundError:
                if cursor:
                    raise
                if trust:
                    trust.check_current(table, raw)
                return [], None

        return map(trust.confirm, paged(fetch)) if trust else paged(fetch)

    def watch(
        self,
        *,
        table: str = DEFAULT,
        key: Data | None = None,
        prefix: Data | None = None,
        start: int | None = None,
        after: str | None = None,
        verify: bool | None = None,
    ) -> Watch:
        """Follows the writes to a table, or with `table="*"` to all. Returns when it is connected.

        It begins now, at the sequence number `start`, or `after` the `position` of an earlier watch. It is not proved
        that the server sends every entry.
        """
        if self._proved and verify is not False:
            raise unprovable("a watch", "pass verify=False, and get each key that it reports")
        raw = None if key is None else to_bytes(key)
        return Watch(self._transport, self._verifier(verify), Range.of(table, prefix), raw, start, after)

    # ---- Proofs

    def receipt(
        self,
        key: Data,
        *,
        table: str = DEFAULT,
        sequence: int | None = None,
        witnesses: str | os.PathLike[str] | None = None,
        stamp_ca: os.PathLike[str] | None = None,
    ) -> Entry | None:
        """The verified revision with this number, or the newest one. It may be a deletion, expired or erased.

        `witnesses` and `stamp_ca` demand what they do in `verify_receipt`. Until the server has such a receipt, this
        raises a `RefusedError` with the status 409.
        """
        trust, policy = self._required_trust(), None if witnesses is None else read_policy(witnesses)
        entry = trust.receipt(table, to_bytes(key), sequence)
        if entry is None or (policy is None and stamp_ca is None):
            return entry
        return trust.endorsed(entry, policy, None if stamp_ca is None else os.fspath(stamp_ca))

    def bundle(self, transaction_id: str) -> list[Entry]:
        """Proves that a transaction has written exactly these entries. They have no values, and share one receipt."""
        return self._required_trust().bundle(transaction_id)

    def checkpoints(self) -> list[Checkpoint]:
        """Fetches, checks and remembers the newest checkpoint of each ledger, in the order of the shards."""
        return self._required_trust().checkpoints()

    def _verifier(self, verify: bool | None) -> Trust | None:
        return self._trust if verify is None else self._required_trust() if verify else None

    def _required_trust(self) -> Trust:
        if self._trust is None:
            raise ValueError("nothing can be verified without the ledger's public keys: pass keys= to the client")
        return self._trust


def _in_utc(at: int | datetime | None) -> int | datetime | None:
    return at.astimezone(timezone.utc) if isinstance(at, datetime) else at


def _moment(at: int | datetime | None) -> int | str | None:
    return at.isoformat() if isinstance(at, datetime) else at
