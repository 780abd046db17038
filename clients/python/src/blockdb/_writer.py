"""Sends writes in such a way that retrying them is safe."""

import re
import secrets
from collections.abc import Sequence
from contextlib import suppress

from ._author import Author, end_user_fields
from ._model import DEFAULT, Commit, Delete, Put, Table, operation_fields, read_commit, read_table, to_bytes
from ._prover import Prover
from ._state import ProvedReads
from ._transport import Transport
from ._trust import Trust
from ._wire import Repeat, Request, about_key
from ._written import WriteCheck, check_can_prove
from .errors import (
    DuplicateKeyError,
    ErasedError,
    Error,
    ForbiddenError,
    NotFoundError,
    OutcomeUnknownError,
    RefusedError,
    UnauthorizedError,
)


class Writer:
    """Sends a client's writes, adding a request id (idempotency key) where retries need one.

    An id costs an extra ledger entry, so unverified, unconditional puts to write-once tables get none. They are
    idempotent anyway.
    """

    def __init__(self, transport: Transport, trust: Trust | None, proved: ProvedReads | None) -> None:
        self._transport = transport
        self._trust = trust
        self._proved = proved
        # Writes name this ledger id, so that a server of another database rejects them.
        self._ledger = trust.given[0] if trust else None
        self._can_prove = False
        self._policies = {DEFAULT: "write-once"}  # Cached by table name. A table's policy never changes.
        self._may_list = True

    def tables(self) -> list[Table]:
        tables = self._transport.call(Request("tables"), lambda found: list(map(read_table, found.objects("tables"))))
        self._policies |= {table.name: table.policy for table in tables}
        return tables

    def request(self, route: str, body: dict[str, object], request_id: str | None = None) -> Request:
        return Request(route, {"ledger": self._ledger}, body, Repeat.SAFE_WRITE, request_id=request_id)

    def check(self, prover: Prover, author: Author) -> WriteCheck:
        """Returns the `WriteCheck` for a new verified write. The first call checks that the server can prove writes."""
        if not self._can_prove:
            check_can_prove(prover.trust)
            self._can_prove = True
        return WriteCheck(prover, author)

    def done(self, commit: Commit) -> None:
        """Records an unverified write, so that later verified reads include it (read-your-writes)."""
        if self._proved and commit.transaction_id:
            self._proved.wrote(commit.transaction_id)
        if self._trust:
            self._trust.wrote(commit)

    def write(
        self, operations: Sequence[Put | Delete], request_id: str | None, author: Author, prover: Prover | None
    ) -> Commit:
        if not operations:
            raise ValueError("the batch is empty")
        if request_id is not None and not re.fullmatch("[!-~]{1,128}", request_id):
            raise ValueError("a request id has 1 to 128 printable ASCII characters and no spaces")
        listed = [{"type": "put" if isinstance(op, Put) else "delete", **operation_fields(op)} for op in operations]
        body = {"operations": listed, **end_user_fields(author)}
        if prover is None:
            sent_id = request_id or (secrets.token_hex(16) if self._needs_id(operations) else None)
            commit = self._send(operations, self.request("batch", body, sent_id), request_id, None)
            self.done(commit)
            return commit
        check = self.check(prover, author)
        for operation in operations:
            check.sent(operation)
        # A fresh id stops a server from replaying the proof of an identical, older write.
        sent_id = request_id or secrets.token_hex(16)
        return check.batch(sent_id, self._send(operations, self.request("batch", body, sent_id), request_id, check))

    def _send(
        self, operations: Sequence[Put | Delete], write: Request, request_id: str | None, check: WriteCheck | None
    ) -> Commit:
        try:
            return check.send(write) if check else self._transport.call(write, read_commit)
        except OutcomeUnknownError as unknown:
            cause = unknown.__cause__
            if isinstance(cause, DuplicateKeyError) and self._would_be_recognized(operations, cause):
                raise cause from None
            unknown.retry_safe = write.request_id == request_id and isinstance(cause, Error) and cause.retry_safe
            raise

    def _needs_id(self, operations: Sequence[Put | Delete]) -> bool:
        # Such writes need an id, because the first attempt can itself make the condition of a retry fail.
        if any(isinstance(op, Delete) or op.ttl or op.if_absent or op.if_sequence is not None for op in operations):
            return True
        tables = {operation.table for operation in operations}
        if self._may_list and any(table not in self._policies for table in tables):
            try:
                self.tables()
            except UnauthorizedError:
                raise
            except RefusedError as error:
                self._may_list = not isinstance(error, ForbiddenError)
        return any(self._policies.get(table) != "write-once" for table in tables)

    def _would_be_recognized(self, operations: Sequence[Put | Delete], duplicate: DuplicateKeyError) -> bool:
        """Returns whether the caller may read the duplicate key, which shows that the duplicate is not its own put.

        If the caller has read permission, the server responds to a repeated put with the original commit. Otherwise it
        rejects the caller's own earlier attempt as a duplicate.
        """
        refused = next((op for at, op in enumerate(operations) if at in duplicate.operations), operations[0])
        try:
            with suppress(NotFoundError, ErasedError):
                self._transport.send(about_key("get", refused.table, to_bytes(refused.key)), len)
        except Error:
            return False
        return True
