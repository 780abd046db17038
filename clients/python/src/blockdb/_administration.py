"""The methods of `Client` that manage tables and erase values."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Literal

from ._arguments import checked
from ._author import Author, end_user_fields
from ._model import (
    DEFAULT,
    Data,
    ErasedRevisions,
    Erasure,
    Policy,
    Table,
    read_erased_revisions,
    read_erasure,
    read_table,
    to_bytes,
)
from ._transport import Transport
from ._trust import Trust
from ._wire import Repeat, Request, escaped
from ._writer import Writer


@checked
class Administration:
    """The base class of `Client`, with the methods that manage tables and erase values."""

    _transport: Transport
    _trust: Trust | None
    _writer: Writer

    def erase(
        self,
        key: Data,
        *,
        sequence: int,
        reason: str,
        table: str = DEFAULT,
        on_behalf_of: str | None = None,
        reference: str | None = None,
    ) -> Erasure:
        """Permanently destroys the value of revision `sequence` of a key in an erasable table. This is idempotent.

        The ledger keeps `reason` forever, and readers can confirm a guess of its text. Give a ticket number rather than
        sensitive details.
        """
        fields = {"sequence_number": sequence, "reason": reason, **end_user_fields(Author("", on_behalf_of, reference))}
        return self._transport.call(self._erasure("erase", table, key, fields), read_erasure)

    def erase_revisions(
        self,
        key: Data,
        *,
        revisions: Literal["all", "older"],
        reason: str,
        table: str = DEFAULT,
        on_behalf_of: str | None = None,
        reference: str | None = None,
    ) -> ErasedRevisions:
        """Permanently destroys the values of all revisions of a record, or with "older" of all but the newest.

        If any of the values cannot be erased, none is. Revisions that are written concurrently are kept. After a
        failure, repeat the call: it erases the remaining values, including those written since. Servers of release
        0.3.0 or older reject the call. The other arguments are those of `erase`.
        """
        fields = {"revisions": revisions, "reason": reason, **end_user_fields(Author("", on_behalf_of, reference))}
        return self._transport.call(self._erasure("erase/revisions", table, key, fields), read_erased_revisions)

    def _erasure(self, route: str, table: str, key: Data, fields: Mapping[str, object]) -> Request:
        raw = to_bytes(key)
        body = {"table": table, "key": raw, "encoding": "base64", **fields}
        # Naming the ledger makes a server of another database reject the request.
        ledger = self._trust.holder(table, raw).id if self._trust else None
        return Request(route, {"ledger": ledger}, body, Repeat.SAFE_WRITE)

    def tables(self) -> list[Table]:
        """Returns all tables with their settings. The result is not verified."""
        return self._writer.tables()

    def create_table(
        self,
        name: str,
        *,
        policy: Policy = "write-once",
        erasable: bool = False,
        proved: bool = False,
        require: str = "",
    ) -> Table:
        """Creates a table, and returns its settings.

        If the table was already created, a different `policy` or `erasable` is rejected. The table keeps its constraint
        (`require`), and `Table.differences` lists the settings that differ from the requested ones.
        """
        body: dict[str, object] = {"name": name, "policy": policy, "erasable": erasable, "proved": proved}
        return self._transport.call(self._writer.request("tables", body | {"require": require or None}), read_table)

    def set_proved(self, table: str, proved: bool = True) -> Table:
        """Enables or disables state proofs for a table. The server processes existing entries in the background."""
        request = self._writer.request(f"tables/{escaped(table)}", {"proved": proved})
        return self._transport.call(replace(request, whole_body=True), read_table)

    def set_rule(self, table: str, condition: str) -> Table:
        """Sets the constraint that a table's future values must satisfy, in the syntax of `find`. "" removes it.

        A write that violates the constraint raises a `RefusedError` with the reason `RULE_VIOLATED`.
        """
        request = self._writer.request(f"tables/{escaped(table)}", {"require": condition})
        return self._transport.call(replace(request, repeat=Repeat.UNSAFE_WRITE), read_table)

    def set_implicit_tables(self, allowed: bool) -> None:
        """Sets whether the server accepts writes to tables that were never explicitly created."""
        request = self._writer.request("implicit-tables", {"allowed": allowed})
        self._transport.call(replace(request, repeat=Repeat.UNSAFE_WRITE, whole_body=True), bool)

    def create_index(self, table: str, name: str, fields: str, *, unique: bool = False) -> None:
        """Creates a secondary index for `find`, on fields such as `customer.id, date:desc`. The table must exist."""
        body: dict[str, object] = {"table": table, "name": name, "fields": fields, "unique": unique}
        self._transport.call(self._writer.request("indexes", body), bool)
