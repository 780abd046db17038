"""Interactive transactions, whose reads and writes take effect atomically."""

import inspect
import secrets
from collections.abc import Callable, Iterator
from contextlib import suppress
from datetime import timedelta
from functools import partial, wraps
from types import TracebackType
from typing import Concatenate, ParamSpec, TypeVar

from ._arguments import checked
from ._author import NOBODY, Author, end_user_fields
from ._listing import Range, paged
from ._model import (
    DEFAULT,
    Commit,
    Data,
    Delete,
    Entry,
    Put,
    Value,
    operation_fields,
    read_commit,
    read_found,
    to_bytes,
    value_bytes,
)
from ._prover import Prover, as_answer, exists, in_order, only_proved_erasures
from ._reads import erased_in
from ._state import ProvedReads, unprovable
from ._transport import Backoff, Transport
from ._trust import Trust
from ._wire import Fields, Repeat, Request, escaped, refusal, unless_absent
from ._writer import Writer
from .errors import (
    ConflictError,
    ErasedError,
    Error,
    OutcomeUnknownError,
    RefusedError,
    UnprovedError,
    UnreachableError,
)

T = TypeVar("T")
P = ParamSpec("P")


def _whole_or_nothing(
    write: "Callable[Concatenate[Transaction, P], None]",
) -> "Callable[Concatenate[Transaction, P], None]":
    """Decorates a write method so that its failure rolls the transaction back.

    The caller might catch the exception, and the other writes must not commit without the failed one.
    """

    @wraps(write)
    def guarded(transaction: "Transaction", /, *arguments: P.args, **options: P.kwargs) -> None:
        try:
            write(transaction, *arguments, **options)
        except Exception as error:
            if transaction._open and transaction._takes_writes:
                transaction._abandon()
                transaction._lost = error
            raise

    return guarded


class Transaction:
    """A transaction, created by `Client.transaction`. Not thread-safe.

    A `with` block commits the transaction, or rolls it back if the block raises an exception. A failed write also ends
    the transaction. If the block catches that write's exception, the commit raises it again.

    If the client has `keys`, all reads are verified, except reads of the transaction's own writes. If the client has
    `proved=True`, the transaction can only write.
    """

    def __init__(
        self,
        transport: Transport,
        trust: Trust | None,
        proved: ProvedReads | None,
        read_only: bool,
        *,
        writer: Writer | None = None,
        prover: Prover | None = None,
        author: Author = NOBODY,
    ) -> None:
        self._transport = transport
        self._trust = trust
        self._writer = writer or Writer(transport, trust, proved)
        self._only_writes = proved is not None
        self._verdict = prover.verdict if prover else None
        self._check = self._writer.check(prover, author) if prover and not read_only else None
        # The nonce stops a server from replaying the proof of an identical, older transaction.
        nonce = secrets.token_hex(8) if self._check else None
        query = prover.trust.trusted_keys() if prover and self._check else {}
        begin = Request("tx", query, body={"read_only": read_only, "nonce": nonce, **end_user_fields(author)})
        self.id = transport.call(begin, lambda begun: begun.required("tx_id", str))
        """The transaction's id. After the commit, pass it to `Client.bundle` to get a proof of the transaction."""
        if nonce and not self.id.endswith(nonce):
            raise UnprovedError(f"the id of the new transaction must end with {nonce}, but is {self.id!r:.200}")
        self.result: Commit | None = None
        """The return value of `commit`, which is also set when a `with` block commits. None until then."""
        self._in_doubt = False
        self._route = f"tx/{escaped(self.id)}"
        self._open = True
        self._written: set[tuple[str, bytes, bytes | None]] = set()
        self._setback: Error | None = None  # The last failure after which `transact` may retry.
        self._lost: Exception | None = None
        # Cleared once a commit is sent. From then on, only the server can say that nothing was written.
        self._takes_writes = not read_only

    def __enter__(self) -> "Transaction":
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        if error is not None:
            self._abandon()
        elif self._open or self._lost:
            try:
                self.commit()
            except RefusedError:
                self._abandon()
                raise

    @checked
    def get(self, key: Data, *, table: str = DEFAULT, for_update: bool = False) -> Entry | None:
        """Returns a key's entry, or None if the key is absent.

        `for_update` locks the key until the transaction ends, so that other writers wait.
        """
        self._check_may_read()
        raw = to_bytes(key)
        body = {"table": table, "key": raw, "encoding": "base64", "for_update": for_update}
        read = partial(read_found, table=table, key=raw, in_transaction=True)
        prover, fetch = self._prover(), partial(self._call, "get", body, Repeat.READ, read)
        if prover is None:
            return unless_absent(fetch)
        with only_proved_erasures():
            try:
                shown = unless_absent(fetch)
            except ErasedError:
                shown = erased_in(self._listing(Range(table, start=raw, stop=raw + b"\0")), raw)
            if shown is None:
                prover.check_silent([prover.trust.holder(table, raw)])
            prover.verdict.unproved.add("newest" if shown else "absent")
            return None if shown is None else as_answer(self._checked(prover, shown))

    @checked
    def scan(
        self, *, table: str = DEFAULT, prefix: Data | None = None, start: Data | None = None, stop: Data | None = None
    ) -> Iterator[Entry]:
        """Lists entries in key order like `Client.scan`, including the transaction's own writes.

        Only the pages that were actually fetched count for conflict detection.
        """
        self._check_may_read()
        shown, prover = self._listing(Range.of(table, prefix, start, stop)), self._prover()

        def proved(prover: Prover) -> Iterator[Entry]:
            prover.verdict.unproved |= {"newest", "complete"}
            yield from filter(exists, in_order(self._checked(prover, entry) for entry in shown))
            prover.check_silent(prover.trust.holders(table))

        return proved(prover) if prover else shown

    def _listing(self, wanted: Range) -> Iterator[Entry]:
        body, read = wanted.parameters(), partial(wanted.read_page, in_transaction=True)
        return paged(lambda cursor: self._call("scan", {**body, "cursor": cursor}, Repeat.READ, read))

    def _prover(self) -> Prover | None:
        return Prover(self._trust, self._verdict) if self._trust else None

    def _check_may_read(self) -> None:
        if self._only_writes:
            raise unprovable("the reads of a transaction", "read with the client, and write a batch with if_sequence")

    def _checked(self, prover: Prover, shown: Entry) -> Entry:
        if shown.sequence is not None:
            return prover.confirm(shown)
        if (shown.table, shown.key, shown.value) not in self._written:
            raise UnprovedError(f"the server has shown a write of {shown.key[:100]!r} that the transaction never made")
        return shown

    @_whole_or_nothing
    def put(self, key: Data, value: Value, *, table: str = DEFAULT, ttl: timedelta | None = None) -> None:
        """Writes a value. The write takes effect when the transaction commits."""
        raw = value_bytes(value)
        self._write("put", Put(key, raw, table=table, ttl=ttl))
        self._written.add((table, to_bytes(key), raw))

    @_whole_or_nothing
    def delete(self, key: Data, *, table: str = DEFAULT) -> None:
        """Deletes a key from a versioned table. The deletion takes effect when the transaction commits."""
        self._write("delete", Delete(key, table=table))

    def _write(self, action: str, write: Put | Delete) -> None:
        # Never retry a write: its first attempt could arrive after a later write to the same key.
        self._call(action, operation_fields(write), Repeat.UNSAFE_WRITE, bool)
        if self._check:
            self._check.sent(write)

    def _call(self, action: str, body: dict[str, object], repeat: Repeat, read: Callable[[Fields], T]) -> T:
        self._check_open()
        try:
            return self._transport.call(Request(f"{self._route}/{action}", body=body, repeat=repeat), read)
        except ConflictError as conflict:
            self._setback = conflict
            raise
        except (UnreachableError, OutcomeUnknownError) as error:
            self._abandon()
            cause = error.__cause__ if isinstance(error, OutcomeUnknownError) else error
            self._setback = self._lost = UnreachableError(f"{cause}. The transaction has written nothing")
            raise self._lost from error

    def commit(self) -> Commit | None:
        """Commits, and returns once the commit is durable. Returns None if the transaction wrote nothing.

        After an `OutcomeUnknownError`, call this method again to find out the outcome.
        """
        self._check_open()
        self._takes_writes = False
        try:
            claimed = self._commit()
            commit = self._check.transaction(self.id) if self._check else claimed
        except ConflictError as conflict:
            self._setback = conflict
            raise
        except OutcomeUnknownError:
            self._in_doubt = True
            raise
        self._open, self.result = False, commit
        if commit and not self._check:
            self._writer.done(commit)
        return commit

    def _commit(self) -> Commit | None:
        try:
            request = Request(f"{self._route}/commit", body={}, repeat=Repeat.SAFE_WRITE, in_doubt=self._in_doubt)
            return self._transport.call(request, _read_committed)
        except OutcomeUnknownError:
            try:
                state, reason, commit = self._transport.call(Request(self._route), _read_outcome)
            except (Error, RuntimeError):
                state = "unknown"
            if state == "committed":
                return commit
            if state == "aborted":
                message = f"the transaction was aborted: {reason}. Begin a new one"
                raise refusal(410, Fields({"error": "TransactionEnded", "state": state, "message": message})) from None
            raise  # Even an open transaction is in doubt, because the commit request may still be in flight.

    def rollback(self) -> None:
        """Discards the transaction's writes, and ends it. Does nothing if the transaction has already ended."""
        self._lost = None
        self._roll_back(once=False)

    def _abandon(self) -> None:
        """Makes one attempt to roll back, ignoring errors. If it fails, the server's timeout releases the locks."""
        with suppress(Error):
            if not self._transport.closed.is_set():
                self._roll_back(once=True)

    def _roll_back(self, *, once: bool) -> None:
        if self._open:
            self._open = False
            self._transport.call(Request(f"{self._route}/rollback", body={}), bool, once=once)

    def _check_open(self) -> None:
        if not self._open:
            raise self._lost or RuntimeError("the transaction has ended: begin a new one")


def _read_outcome(fields: Fields) -> tuple[str, str | None, Commit | None]:
    commit = None if fields.optional("sequence_number", int) is None else read_commit(fields)
    return fields.required("state", str), fields.optional("reason", str), commit


def _read_committed(fields: Fields) -> Commit | None:
    state, _, commit = _read_outcome(fields)
    if state != "committed":
        raise ValueError(f"the transaction is {state!r}, not committed")
    return commit


def _finished(result: T) -> T:
    """Returns the result of a transaction's function, or raises if it is an awaitable or a generator.

    Such a result means that the function's body has not run yet.
    """
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError(
            f"the function of a transaction has returned a {type(result).__name__} that has not run, so nothing was "
            "written: pass a plain function, and in asyncio call transact through asyncio.to_thread"
        )
    return result


def transact(transport: Transport, begin: Callable[[], Transaction], work: Callable[[Transaction], T]) -> T:
    backoff = Backoff(transport.retry_for, transport.closed)
    while True:
        transaction = begin()
        try:
            with transaction:
                return _finished(work(transaction))
        except Error as error:
            if error is not transaction._setback or not backoff.pause(error):
                raise
