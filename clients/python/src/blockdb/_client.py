"""`Client`, the entry point for reading, writing and verifying data over HTTP."""

import os
import ssl
from collections.abc import Callable, Iterable, Iterator
from datetime import timedelta
from functools import partial
from typing import Literal, TypeVar

from ._activity import ActivityEntry, read_activity
from ._administration import Administration
from ._arguments import checked
from ._author import Author
from ._checkpoints import FileStore, MemoryStore
from ._connection import Pool, Server
from ._diff import ChangeKind, DiffQuery, DiffTotals, RecordChange
from ._listing import Listing, Paging, Range
from ._model import (
    DEFAULT,
    At,
    Commit,
    Data,
    Delete,
    Entry,
    Group,
    OnGaps,
    Put,
    Value,
    Verdict,
    read_groups,
    to_bytes,
)
from ._moment import Asked
from ._proofs import Keys, read_policy, read_signers, to_entry
from ._prover import Prover, only_proved_erasures
from ._reads import PlainReads, VerifiedRead
from ._state import ProvedReads, unprovable
from ._transaction import Transaction, transact
from ._transport import Transport
from ._trust import Trust
from ._verified_diff import VerifiedDiff
from ._verifier import Checkpoint
from ._warnings import ReadWarnings, note_breaks
from ._watch import Watch
from ._wire import encoded
from ._writer import Writer

T = TypeVar("T")


@checked
class Client(Administration):
    """A client of one BlockDB server, or of several members of one cluster. Thread-safe.

    With `keys`, every read verifies the receipt (inclusion proof) of each entry that it returns, unless you pass
    `verify=False`. A write is verified only if you pass `verify=True`. Without `keys`, nothing is verified, and
    `verify=True` raises a ValueError. Passing a `Verdict` as `verdict` also requests verification, and the call records
    in it what remains unproved.

    With `proved=True`, `get`, `history` and `scan` also check a state proof, which shows that the result is complete
    and current. The table must have state proofs enabled. Results include the client's own earlier writes. A read for
    which no state proof exists raises an exception, unless you pass `verify=False`.

    Args:
        urls: The servers' URLs, such as `http://localhost:8080`. If a server fails, the client tries the next.
        keys: The ledger's public keys, obtained from its owner: the output of `blockdb-cli key` or `key list`, or the
            `Path` of a file with that output. Each paragraph holds the keys of one signer (server). In a list of
            strings or paths, each item holds the keys of one signer.
        threshold: The number of signers that must have signed a checkpoint.
        checkpoint_file: A file that keeps the latest trusted checkpoint across restarts. Default: it is kept in memory.
        proved: Requires a state proof for every read.
        fast_get: With `proved`, lets `get` return without waiting for the table's next state root. The guarantees are
            the same, but `Entry.receipt` may then be a plain receipt, or a state proof of an earlier state.
        token: An API token, or a function that returns the current token and is called before each attempt.
        auth: The name and password of a principal.
        tls: The trusted certificate authorities and the client certificate. Default: the system's authorities.
        timeout: The time limit of one attempt in seconds, from sending the request to the end of the response.
        connect_timeout: The time limit for opening a connection, in seconds.
        retry_for: The time after the start of a request during which retries may begin, in seconds.
        on_warning: Called with a message whenever a historical read may be incomplete, because records have expired
            since or because of a recording gap. Exceptions that it raises are only logged. By default, each distinct
            message is logged once to the logger `blockdb`.
    """

    def __init__(
        self,
        urls: str | Iterable[str],
        *,
        keys: Keys | None = None,
        threshold: int = 1,
        checkpoint_file: str | os.PathLike[str] | None = None,
        proved: bool = False,
        fast_get: bool = False,
        token: str | Callable[[], str] | None = None,
        auth: tuple[str, str] | None = None,
        tls: ssl.SSLContext | None = None,
        timeout: float = 15,
        connect_timeout: float = 5,
        retry_for: float = 60,
        on_warning: Callable[[str], object] | None = None,
    ) -> None:
        servers = [Server(url) for url in ([urls] if isinstance(urls, str) else urls)]
        if not servers:
            raise ValueError("a client needs the address of a server, such as http://localhost:8080")
        if timeout <= 0 or connect_timeout <= 0 or retry_for < 0:
            raise ValueError("timeout and connect_timeout must be positive, and retry_for must not be negative")
        if keys is None and (threshold != 1 or checkpoint_file is not None or proved):
            raise ValueError("threshold, checkpoint_file and proved need the ledger's public keys: pass keys=")
        if fast_get and not proved:
            raise ValueError("fast_get changes only proved gets: add proved=True, or leave it out")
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
        self._proved = ProvedReads(self._required_trust(), fast_get) if proved else None
        self._warnings = ReadWarnings(on_warning)
        self._writer = Writer(self._transport, self._trust, self._proved)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Aborts running calls and watches, and closes all connections. Later calls raise a RuntimeError."""
        self._transport.close()

    # ---- Writing

    def put(
        self,
        key: Data,
        value: Value,
        *,
        table: str = DEFAULT,
        ttl: timedelta | None = None,
        if_sequence: int | None = None,
        if_absent: bool = False,
        request_id: str | None = None,
        on_behalf_of: str | None = None,
        reference: str | None = None,
        verify: bool = False,
        verdict: Verdict | None = None,
    ) -> Commit:
        """Writes a value, and returns once the write is durable. A mapping is written as JSON, without rounding.

        Args:
            ttl: In a versioned table, the time after which the revision expires.
            if_sequence: Writes only if the key's newest revision has this sequence number. Otherwise the call raises a
                `ConflictError`.
            if_absent: Writes only if the key is absent. Otherwise the call raises a `ConflictError`.
            request_id: An idempotency key: within 24 hours, the server applies writes with the same id only once. By
                default, the client generates an id where its own retries need one.
            on_behalf_of: The end user, whom the ledger records together with the caller. It can never be erased.
            reference: A short string, such as a ticket number. It requires `on_behalf_of`, and can never be erased.
            verify: Verifies that the ledger contains the write as sent, and otherwise raises an `OutcomeUnknownError`.
        """
        put = Put(key, value, table=table, ttl=ttl, if_sequence=if_sequence, if_absent=if_absent)
        return self.batch(
            [put], request_id=request_id, on_behalf_of=on_behalf_of, reference=reference, verify=verify, verdict=verdict
        )

    def delete(
        self,
        key: Data,
        *,
        table: str = DEFAULT,
        if_sequence: int | None = None,
        request_id: str | None = None,
        on_behalf_of: str | None = None,
        reference: str | None = None,
        verify: bool = False,
        verdict: Verdict | None = None,
    ) -> Commit:
        """Deletes a key from a versioned table, keeping its history. The arguments are those of `put`."""
        delete = Delete(key, table=table, if_sequence=if_sequence)
        return self.batch(
            [delete],
            request_id=request_id,
            on_behalf_of=on_behalf_of,
            reference=reference,
            verify=verify,
            verdict=verdict,
        )

    def batch(
        self,
        operations: Iterable[Put | Delete],
        *,
        request_id: str | None = None,
        on_behalf_of: str | None = None,
        reference: str | None = None,
        verify: bool = False,
        verdict: Verdict | None = None,
    ) -> Commit:
        """Applies all operations atomically. If the condition of any operation fails, nothing is written."""
        author = Author("", on_behalf_of, reference)
        return self._writer.write(list(operations), request_id, author, self._write_prover(verify, verdict))

    def transaction(
        self,
        *,
        read_only: bool = False,
        on_behalf_of: str | None = None,
        reference: str | None = None,
        verify: bool = False,
        verdict: Verdict | None = None,
    ) -> Transaction:
        """Begins a transaction. Use it in a `with` block, or call its `commit` or `rollback`.

        A `read_only` transaction can read any amount of data from one snapshot, and never conflicts. With `verify`, the
        commit verifies that the ledger contains the transaction's writes as they were sent.
        """
        prover = self._write_prover(verify, verdict)
        return Transaction(
            self._transport,
            self._trust,
            self._proved,
            read_only,
            writer=self._writer,
            prover=prover,
            author=Author("", on_behalf_of, reference),
        )

    def transact(
        self,
        work: Callable[[Transaction], T],
        *,
        on_behalf_of: str | None = None,
        reference: str | None = None,
        verify: bool = False,
        verdict: Verdict | None = None,
    ) -> T:
        """Runs a function in a transaction, commits the transaction, and returns the function's result.

        After a conflict or a lost connection, the function runs again in a new transaction, for as long as `retry_for`
        allows. The function must not be `async`, because this client blocks. From asyncio, call `transact` through
        `asyncio.to_thread`.
        """
        begin = partial(
            self.transaction, on_behalf_of=on_behalf_of, reference=reference, verify=verify, verdict=verdict
        )
        return transact(self._transport, begin, work)

    # ---- Reading

    def get(
        self,
        key: Data,
        *,
        table: str = DEFAULT,
        at: At | None = None,
        since_expired: bool = False,
        max_age: timedelta | None = None,
        verify: bool | None = None,
        verdict: Verdict | None = None,
    ) -> Entry | None:
        """Returns a key's current entry, or its entry at the point in time `at`. Returns None if the key is absent.

        By default, this and the other reads omit records that have expired since `at`. `since_expired` includes them.

        Only a client with `proved=True` proves that a key is absent, or that the revision is the newest. For such a
        client, `max_age` allows a result that misses the writes of that period, including the client's own. The call
        then rarely has to wait for a new state root.
        """
        if max_age is not None and (at is not None or max_age < timedelta(0)):
            raise ValueError(f"max_age must not be negative, and excludes at: found {max_age=} and {at=}")
        raw, asked, prover = to_bytes(key), Asked.of(at, since_expired), self._prover(verify, verdict)
        paging = self._paging(table)
        if prover:
            with only_proved_erasures():
                if self._proved and max_age:
                    return self._proved.get_within(prover, table, raw, asked, max_age)
                if self._proved:
                    return self._proved.get(prover, table, raw, asked, paging=paging)
                return VerifiedRead(prover, table, asked, paging).get(raw)
        entry = self._pages(paging).get(table, raw, asked.query)
        if entry and self._trust:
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
        at: At | None = None,
        since_expired: bool = False,
        page_size: int | None = None,
        verify: bool | None = None,
        verdict: Verdict | None = None,
    ) -> Listing[Entry]:
        """Lists the entries with a key prefix, or from `start` (inclusive) to `stop` (exclusive), in key order.

        All entries come from one snapshot. Only a client with `proved=True` proves that the list is complete, and that
        proof holds only once the iterator is exhausted.
        """
        wanted, asked, prover = (
            Range.of(table, prefix, start, stop),
            Asked.of(at, since_expired),
            self._prover(verify, verdict),
        )

        def read(paging: Paging) -> Iterator[Entry]:
            if prover and self._proved:
                if reverse:
                    raise unprovable("a reversed list", "reverse the result, or pass verify=False")
                paging.require_whole("a proved list")
                return self._proved.scan(prover, wanted, asked, page_size, paging=paging)
            if prover:
                return VerifiedRead(prover, table, asked, paging).scan(wanted, reverse, page_size)
            return self._pages(paging).select("scan", wanted, asked.query, {"reverse": reverse, "limit": page_size})

        return Listing(read, self._warnings.of(table))

    def find(
        self,
        where: str | None = None,
        *,
        table: str = DEFAULT,
        order: str | None = None,
        scan_limit: int | None = None,
        at: At | None = None,
        since_expired: bool = False,
        page_size: int | None = None,
        on_gaps: OnGaps | None = None,
        verify: bool | None = None,
        verdict: Verdict | None = None,
    ) -> Listing[Entry]:
        """Lists the entries whose JSON values satisfy conditions such as `total >= 1000`.

        Use `quote` for strings that come from users. Verification does not prove that the list is complete or in order,
        or that its entries satisfy the conditions. `on_gaps` is called with the numbers of entries in which a field was
        missing or had another type.
        """
        asked, prover = Asked.of(at, since_expired), self._prover(verify, verdict)
        query: dict[str, object] = {"where": where, "order": order, "scan_limit": scan_limit, "limit": page_size}
        if prover and self._proved:
            raise unprovable("find", "scan a prefix, or pass verify=False")

        def read(paging: Paging) -> Iterator[Entry]:
            if prover:
                return VerifiedRead(prover, table, asked, paging, on_gaps).find(query)
            return self._pages(paging, on_gaps).select("find", Range(table), asked.query, query)

        return Listing(read, self._warnings.of(table))

    def groups(
        self,
        where: str | None = None,
        *,
        table: str = DEFAULT,
        group_by: str | None = None,
        sum: str | None = None,
        min: str | None = None,
        max: str | None = None,
        scan_limit: int | None = None,
        at: At | None = None,
        since_expired: bool = False,
        page_size: int | None = None,
        verify: bool | None = None,
    ) -> Iterator[Group]:
        """Aggregates the entries that `find` would list, with exact sums, minima and maxima.

        For example, `sum="total, tax"` sums two fields, and `group_by="date:month"` gives a row for each month. No
        proof covers the result, so a client with `keys` must pass `verify=False`.
        """
        self._check_may_believe("a sum or a group", verify)
        totals = {"group_by": group_by, "sum": sum, "min": min, "max": max}
        if not any(totals.values()):
            raise ValueError("groups needs group_by, sum, min or max")
        query = {"table": table, "where": where, **totals, "scan_limit": scan_limit, "limit": page_size}
        plain = self._pages(self._paging(table))
        return plain.pages("find", dict(query), Asked.of(at, since_expired).query, read_groups)

    def count(
        self,
        where: str | None = None,
        *,
        table: str = DEFAULT,
        prefix: Data | None = None,
        start: Data | None = None,
        stop: Data | None = None,
        scan_limit: int | None = None,
        at: At | None = None,
        since_expired: bool = False,
        on_gaps: OnGaps | None = None,
        verify: bool | None = None,
    ) -> int:
        """Returns the number of entries that `find` or `scan` would list.

        No proof covers the result, so a client with `keys` must pass `verify=False`.
        """
        self._check_may_believe("a count", verify)
        wanted = Range.of(table, prefix, start, stop)
        query = wanted.parameters() | {"count": True}
        if where is not None:
            if wanted != Range(table):
                raise ValueError("pass conditions or a range of keys, not both")
            query |= {"where": where, "scan_limit": scan_limit}
        elif scan_limit is not None:
            raise ValueError("scan_limit bounds a search: pass conditions, or leave it out")
        route, moment = "scan" if where is None else "find", Asked.of(at, since_expired).query
        plain = self._pages(self._paging(table), on_gaps)
        return sum(plain.pages(route, query, moment, lambda page: [page.required("count", int)]))

    def history(
        self,
        key: Data,
        *,
        table: str = DEFAULT,
        reverse: bool = False,
        at: At | None = None,
        page_size: int | None = None,
        verify: bool | None = None,
        verdict: Verdict | None = None,
    ) -> Listing[Entry]:
        """Lists all revisions of a key, including deletions: oldest first, or newest first with `reverse`.

        Only a client with `proved=True` proves that the list is complete, and that proof holds only once the iterator
        is exhausted. With `reverse`, such a client holds the whole list in memory. `at` is supported only if the read
        is verified.
        """
        raw, asked, prover = to_bytes(key), Asked.of(at), self._prover(verify, verdict)
        if at is not None and not prover:
            raise ValueError("only a verified history takes at")

        def read(paging: Paging) -> Iterator[Entry]:
            if prover and self._proved:
                paging.require_whole("a proved history")
                note_breaks(paging, self._transport, table, raw, asked)
                revisions = self._proved.history(prover, table, raw, asked, page_size)
                return reversed(list(revisions)) if reverse else revisions
            if prover:
                return VerifiedRead(prover, table, asked, paging).history(raw, page_size, reverse)
            return self._pages(paging).history(table, raw, page_size, reverse)

        return Listing(read, self._warnings.of(table))

    def activity(
        self,
        since: At | None = None,
        until: At | None = None,
        *,
        table: str | None = None,
        kinds: Iterable[ChangeKind] = (),
        author: str | None = None,
        where: str | None = None,
        changed_field: str | None = None,
        reference: str | None = None,
        key_contains: str | None = None,
        scope: Literal["records", "admin", "all"] = "records",
        page_size: int | None = None,
        on_gaps: OnGaps | None = None,
        verify: bool | None = None,
    ) -> Listing[ActivityEntry]:
        """Lists the audit trail: the writes, deletes and erasures of all tables, newest first.

        The filters are those of `diff`, but apply to individual entries. `scope="admin"` lists changes of permissions,
        table settings and signing keys instead. No proof covers the result, so a client with `keys` must pass
        `verify=False`.
        """
        self._check_may_believe("a list of activity", verify)
        query = DiffQuery.of(Range(DEFAULT), since, until, kinds, author, where, changed_field, page_size).filters()
        query |= {"table": table, "encoding": "base64", "scope": None if scope == "records" else scope}
        query |= {"reference": reference or None, "key_contains": key_contains or None}
        return Listing(
            lambda paging: self._pages(paging, on_gaps).pages("activity", query, {}, read_activity),
            self._warnings.of(table),
        )

    def diff(
        self,
        since: At | None = None,
        until: At | None = None,
        *,
        table: str = DEFAULT,
        prefix: Data | None = None,
        kinds: Iterable[ChangeKind] = (),
        author: str | None = None,
        where: str | None = None,
        changed_field: str | None = None,
        page_size: int | None = None,
        on_gaps: OnGaps | None = None,
        verify: bool | None = None,
        verdict: Verdict | None = None,
    ) -> Listing[RecordChange]:
        """Lists the records that were added, changed, deleted, expired or erased in a period, in key order.

        A record is listed if it has an event of one of the `kinds` by `author`, and if any value that it had during the
        period satisfies `where`. `author` is a principal or an end user; see `Author.matches`. With `changed_field`,
        that event must also have changed or removed the given field.

        Only a client with `proved=True` proves that the list is complete. `on_gaps` works as in `find`.
        """
        query = DiffQuery.of(Range.of(table, prefix), since, until, kinds, author, where, changed_field, page_size)
        prover = self._prover(verify, verdict)

        def read(paging: Paging) -> Iterator[RecordChange]:
            if not prover:
                return query.changes(self._pages(paging, on_gaps), {})
            paging.require_whole("a verified diff")
            if not self._proved:
                return VerifiedDiff(prover, query, paging, proved=False, on_gaps=on_gaps).listed()
            if where:
                raise unprovable("conditions", "test the values yourself, or pass verify=False")
            self._proved.locate_transactions()
            return VerifiedDiff(prover, query, paging, proved=True).complete(self._proved)

        return Listing(read, self._warnings.of(table))

    def diff_totals(
        self,
        since: At | None = None,
        until: At | None = None,
        *,
        table: str = DEFAULT,
        prefix: Data | None = None,
        kinds: Iterable[ChangeKind] = (),
        author: str | None = None,
        where: str | None = None,
        changed_field: str | None = None,
        sum: str | None = None,
        on_gaps: OnGaps | None = None,
        verify: bool | None = None,
    ) -> DiffTotals:
        """Counts the records that `diff` would list, and sums the fields in `sum` before and after the period.

        Counts and sums are net effects of whole records. They include the changes that `author`, `kinds` or
        `changed_field` does not match, such as those of other authors. `activity` lists only the matching changes.

        No proof covers the result, so a client with `keys` must pass `verify=False`.
        """
        self._check_may_believe("a count or a sum", verify)
        query = DiffQuery.of(Range.of(table, prefix), since, until, kinds, author, where, changed_field, None)
        return query.totals(self._pages(self._paging(table), on_gaps), sum)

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
        """Opens a change stream of the writes to a table, or to all tables with `table="*"`. Returns once connected.

        The stream begins now, at the sequence number `start`, or `after` the `position` of an earlier watch.
        Verification does not prove that the server sends every entry.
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
        stamp_ca: str | os.PathLike[str] | None = None,
    ) -> Entry | None:
        """Returns a key's revision with the given sequence number, or its newest revision, verified by its receipt.

        The revision may be a deletion, expired or erased. Returns None if the server reports no such revision.

        `witnesses` requires cosignatures and `stamp_ca` a trusted timestamp, as in `verify_receipt`. Until the server
        has such a receipt, the call raises a `RefusedError` with the status 409.
        """
        prover, policy = Prover(self._required_trust()), None if witnesses is None else read_policy(witnesses)
        entry = prover.entry(table, to_bytes(key), sequence)
        if entry is None or (policy is None and stamp_ca is None):
            return entry
        return prover.endorsed(entry, policy, None if stamp_ca is None else os.fspath(stamp_ca))

    def bundle(self, transaction_id: str) -> list[Entry]:
        """Returns all entries that a transaction wrote, with a proof that there are no others.

        The entries have no values, and each has the whole bundle as its `receipt`.
        """
        text, parts = Prover(self._required_trust()).bundle(transaction_id)
        return [to_entry(placed, None, text) for part in parts for placed in part.placed]

    def checkpoints(self) -> list[Checkpoint]:
        """Fetches, verifies and remembers the latest checkpoint of each ledger. Returns them in shard order."""
        return [ledger.newest() for ledger in self._required_trust().ledgers()]

    def _paging(self, table: str) -> Paging:
        return Paging(report=self._warnings.of(table))

    def _pages(self, paging: Paging, on_gaps: OnGaps | None = None) -> PlainReads:
        return PlainReads(self._transport, on_gaps, paging=paging)

    def _prover(self, verify: bool | None, verdict: Verdict | None) -> Prover | None:
        if verdict and verify is False:
            raise ValueError("a call with verify=False has no verdict")
        trust = self._verifier(True if verdict else verify)
        return Prover(trust, verdict) if trust else None

    def _write_prover(self, verify: bool, verdict: Verdict | None) -> Prover | None:
        return self._prover(bool(verify or verdict), verdict)

    def _check_may_believe(self, what: str, verify: bool | None) -> None:
        if self._verifier(verify):
            raise ValueError(f"no receipt proves {what}: pass verify=False to take the server's word")

    def _verifier(self, verify: bool | None) -> Trust | None:
        return self._trust if verify is None else self._required_trust() if verify else None

    def _required_trust(self) -> Trust:
        if self._trust is None:
            raise ValueError("nothing can be verified without the ledger's public keys: pass keys= to the client")
        return self._trust
