"""The types of the client's arguments and results, and their conversion from and to the HTTP API's JSON."""

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Literal, overload

from ._arguments import checked
from ._json import to_json
from ._verifier import WHOLE_TRANSACTIONS
from ._wire import Fields, given

DEFAULT = "default"

Data = bytes | bytearray | memoryview | str
"""A key or a value. A string is encoded as UTF-8."""

Value = Data | Mapping[str, object]
"""A value to write. A mapping is written as JSON, in which a `Decimal` becomes a number with all its digits."""

Policy = Literal["write-once", "versioned"]

At = int | Sequence[int] | datetime | date | str
"""A point in time: a block height, a sequence with one height for each shard, a datetime, or a date.

A date means the end of that day in UTC, except that today's date means the present. A string gives any of these in the
server's syntax, such as "12.40.7" for three shards.
"""

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)

_SENTENCES = {
    "newest": "That an entry is the newest one is the server's word.",
    "absent": "That the key is absent is the server's word.",
    "complete": "That no row is missing is the server's word.",
    "matches": "That the rows fit the conditions and the order is the server's word.",
    "gaps": "The conditions could not compare some values, so records may be missing.",
    "author": "That no principal has this name is the server's word. Give an id, or /NAME for an end user.",
    "erasures": "That no further value was erased is the server's word.",
    "expiry": "The time of the block, which decides what had expired, is the server's word.",
    "withheld": "The server withholds a value, and proves no erasure.",
    "time": "The time is unproved: that these blocks end at it is the server's word.",
    "later-block": "No later block was shown, so the answer is as new as the newest checkpoint that the client knows.",
    "last-seconds": "With shards, the answer may lack blocks of the last two seconds before its time.",
    "transactions": WHOLE_TRANSACTIONS,
    "conditions": "That the reads and conditions of the write have held is the server's word.",
    "deletes": "A delete has no entry. That its key was absent is the server's word.",
    "other-writes": "That the batch has no other writes is the server's word.",
}


@dataclass
class Verdict:
    """Describes what a verified call proved, and what it did not.

    Pass a new instance as `verdict`, and the call fills it in. For a list, the verdict covers the rows returned so far.
    If the call raises an exception, the verdict is meaningless.
    """

    keys: set[str] = field(default_factory=set)
    """The trusted public keys that signed the call's proofs."""
    heights: dict[str, int] = field(default_factory=dict)
    """For each ledger id, the height of the last block in the state that was read.

    A read of the current state that is verified only by receipts adds none.
    """
    unproved: set[str] = field(default_factory=set)
    """A keyword for each aspect of the result that is not proved, such as "newest" or "time"."""

    def sentences(self) -> list[str]:
        """Returns an explanatory sentence for each item of `unproved`."""
        return [sentence for word, sentence in _SENTENCES.items() if word in self.unproved]


@dataclass(frozen=True, kw_only=True)
class Entry:
    """One revision of a key. An optional field is None if the server's response does not include it."""

    table: str
    key: bytes
    value: bytes | None
    """The value's bytes. None for a deletion, and for a value that was erased or withheld."""
    deleted: bool = False
    sequence: int | None
    """The entry's sequence number in its ledger. None for a transaction's own uncommitted write."""
    ledger_id: str | None = None
    height: int | None = None
    timestamp: datetime | None = None
    expires_at: datetime | None = None
    author: str | None = None
    """The id of the principal who wrote the entry, optionally with an end user. `Author.parse` splits it."""
    erasure_sequence: int | None = None
    """If the value was erased, the sequence number of the entry in `_erasures` that records the erasure."""
    receipt: str | None = field(default=None, repr=False)
    """The entry's proof as JSON, which anybody with the public key can check. None if the entry was not verified.

    After a read with `proved=True`, this is the page of the state proof that contains the entry. It is a plain receipt
    if the entry belongs to a cross-shard transaction that its shard applied after the snapshot. With `fast_get`, it is
    the page for the table's latest state root, or a plain receipt if the entry is newer than that root.
    """

    @property
    def verified(self) -> bool:
        """Whether all of the entry's fields come from a verified proof."""
        return self.receipt is not None

    @property
    def state(self) -> Literal["present", "deleted", "erased", "withheld"]:
        """Whether the entry has a value, and if not, why. "withheld" means it is missing without a recorded erasure."""
        if self.deleted or self.value is not None:
            return "deleted" if self.deleted else "present"
        return "withheld" if self.erasure_sequence is None else "erased"

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8. Raises a ValueError if the entry has no value."""
        if self.value is None:
            raise ValueError(f"the entry has no value: it is {self.state}")
        return self.value.decode()

    def json(self) -> Any:
        """Parses the value as JSON. A number with a fraction or an exponent becomes an exact `Decimal`."""
        return json.loads(self.text, parse_float=Decimal)


@dataclass(frozen=True, kw_only=True)
class Place:
    """The location of one verified put or delete in the ledger."""

    table: str
    key: bytes
    ledger_id: str
    sequence: int
    height: int
    timestamp: datetime
    existing: bool
    """Whether the write-once key already had this value. If so, the other fields describe the earlier entry."""


@dataclass(frozen=True, kw_only=True)
class Commit:
    """The location of a committed write in the ledger. It is proved only if `verified` is true."""

    ledger_id: str
    sequence: int
    """The sequence number of the write's first entry or, for a transaction, of the entry that records its commit."""
    height: int
    block_hash: str
    timestamp: datetime
    existing: bool
    """Whether the ledger already contained the same write, so that nothing was added."""
    transaction_id: str | None
    """The id to pass to `Client.bundle`. Only transactions, and batches that span several shards, have one."""
    places: tuple[Place, ...] = ()
    """For a verified write, the location of each key's entry, in the order in which the keys were sent."""

    @property
    def verified(self) -> bool:
        """Whether all of the commit's fields come from a verified proof."""
        return bool(self.places)


@dataclass(frozen=True, kw_only=True)
class Erasure:
    """The server's report on an erasure. It is not verified."""

    sequence: int
    """The sequence number of the entry in `_erasures` that records the erasure."""
    pending: bool
    """Whether a cluster member or the continuous backup may still have the value. Repeat the erasure to poll this."""
    copies: tuple[str, ...]
    """The known backups, and the files quarantined by a repair, that may still contain the value."""
    warnings: tuple[str, ...] = ()
    """Messages about other places where the value may remain, such as under another Redis key, and what to do."""


@dataclass(frozen=True, kw_only=True)
class ErasedRevisions:
    """The server's report on `Client.erase_revisions`. It is not verified."""

    erased: int
    """The number of values erased. If the client retried the request, only the last attempt is counted."""
    remaining: int
    """The number of values that the record still has: the newest if it was to be kept, and any written concurrently."""
    last: Erasure | None
    """The latest erasure, with the places where any of the values may remain. None if no revision ever had a value."""
    warnings: tuple[str, ...] = ()
    """Messages about other places where the values may remain. There may be some even if nothing was erased."""


@dataclass(frozen=True)
class Gap:
    """Counts the entries in which a query's field was missing or null, or was unreadable (wrong type or format)."""

    field: str
    missing: int
    unreadable: int


OnGaps = Callable[[tuple[Gap, ...]], object]
"""A callback that receives the `Gap` counts of each page that has any."""


@dataclass(frozen=True)
class Group:
    """One row of the result of `Client.groups`."""

    count: int
    values: Mapping[str, Any]
    """The row's columns, by names such as `date:month` and `sum(total)`. Numbers are `int` or exact `Decimal`."""
    gaps: tuple[Gap, ...]
    """The fields that were missing or unreadable anywhere in the search. The sums omit those values."""
    mixed_currencies: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """Non-empty if a sum may mix currencies: up to five values of each currency field that has more than one."""


@dataclass(frozen=True)
class Table:
    """A table's name and settings."""

    name: str
    policy: str
    erasable: bool
    proved: bool = False
    """Whether the table provides state proofs, which a client with `proved=True` needs."""
    require: str = ""
    """The constraint that new values must satisfy, or empty if there is none."""
    created: bool | None = field(default=None, compare=False)
    """Set only by `create_table`: False if the table had already been created, and otherwise True."""
    differences: Mapping[str, str] = field(default_factory=dict, compare=False)
    """Set only by `create_table`: the existing table's value of each setting that differs from the requested one."""


@checked
@dataclass(frozen=True)
class Put:
    """A put operation for `Client.batch`. The fields are the arguments of `Client.put`."""

    key: Data
    value: Value
    _: KW_ONLY
    table: str = DEFAULT
    ttl: timedelta | None = None
    if_sequence: int | None = None
    if_absent: bool = False


@checked
@dataclass(frozen=True)
class Delete:
    """A delete operation for `Client.batch`. The fields are the arguments of `Client.delete`."""

    key: Data
    _: KW_ONLY
    table: str = DEFAULT
    if_sequence: int | None = None


def quote(text: str) -> str:
    """Quotes a string as a literal for the conditions of `Client.find`. Use it for all strings that come from users."""
    if not isinstance(text, str):
        raise TypeError(f"quote takes a str, not {type(text).__name__}: write a number without quote")
    return "'" + text.replace("'", "''") + "'"


def to_bytes(data: Data) -> bytes:
    if not isinstance(data, Data):
        raise TypeError(f"keys and values must be bytes or str, not {type(data).__name__}")
    return data.encode() if isinstance(data, str) else bytes(data)


def value_bytes(value: Value) -> bytes:
    return to_json(value).encode() if isinstance(value, Mapping) else to_bytes(value)


@overload
def to_time(micros: int) -> datetime: ...
@overload
def to_time(micros: None) -> None: ...
def to_time(micros: int | None) -> datetime | None:
    return None if micros is None else EPOCH + timedelta(microseconds=micros)


def now() -> datetime:
    return to_time(time.time_ns() // 1000)


def to_micros(moment: datetime) -> int:
    return (moment - EPOCH) // timedelta(microseconds=1)


def operation_fields(operation: Put | Delete) -> dict[str, object]:
    if not isinstance(operation, Put | Delete):
        raise TypeError(f"an operation must be a Put or a Delete, not {type(operation).__name__}")
    fields: dict[str, object] = {"table": operation.table, "key": to_bytes(operation.key), "encoding": "base64"}
    fields["if_sequence"] = operation.if_sequence
    if isinstance(operation, Put):
        fields |= {"value": value_bytes(operation.value), "if_absent": operation.if_absent}
        if operation.ttl is not None:
            fields["ttl_seconds"], rest = divmod(operation.ttl, timedelta(seconds=1))
            if rest or operation.ttl <= timedelta(0):
                raise ValueError(f"ttl must be a whole number of seconds, at least one, not {operation.ttl}")
    return given(fields)


def read_entry(fields: Fields, table: str, key: bytes, *, in_transaction: bool = False) -> Entry:
    kind = fields.optional("kind", str) or "put"
    if kind not in ("put", "delete"):
        raise ValueError(f"an entry has the kind {kind!r}, not put or delete")
    return Entry(
        table=table,
        key=key,
        value=None if fields.optional("value", str) is None else fields.binary("value"),
        deleted=kind == "delete",
        sequence=(fields.optional if in_transaction else fields.required)("sequence_number", int),
        ledger_id=fields.optional("ledger_id", str),
        height=fields.optional("height", int),
        timestamp=to_time(fields.optional("timestamp", int)),
        expires_at=to_time(fields.optional("expires_at", int) or None),
        author=fields.optional("author", str) or None,
        erasure_sequence=fields.optional("erasure_sequence", int),
    )


def read_found(fields: Fields, table: str, key: bytes, *, in_transaction: bool = False) -> Entry:
    """Parses the response to a get, and checks that it is about the requested key."""
    if (fields.required("table", str), fields.binary("key")) != (table, key):
        raise ValueError("it is about a different key than the one requested")
    fields.required("value", str)
    return read_entry(fields, table, key, in_transaction=in_transaction)


def read_commit(fields: Fields) -> Commit:
    first = fields.objects("results")[0] if fields.optional("results", list) else fields
    return Commit(
        ledger_id=fields.required("ledger_id", str),
        sequence=first.required("sequence_number", int),
        height=fields.required("height", int),
        block_hash=fields.required("block_hash", str),
        timestamp=to_time(fields.required("timestamp", int)),
        existing=bool(fields.optional("existing", bool)),
        transaction_id=fields.optional("tx_id", str),
    )


def read_erasure(fields: Fields) -> Erasure:
    return Erasure(
        sequence=fields.required("sequence_number", int),
        pending=fields.optional("erased_everywhere", bool) is False or bool(fields.optional("backup_pending", bool)),
        copies=(*fields.required("backups", list), *fields.required("quarantined_copies", list)),
        warnings=read_warnings(fields),
    )


def read_erased_revisions(fields: Fields) -> ErasedRevisions:
    return ErasedRevisions(
        erased=fields.required("erased", int),
        remaining=fields.required("remaining", int),
        last=read_erasure(fields) if "sequence_number" in fields else None,
        warnings=read_warnings(fields),
    )


def read_gaps(page: Fields) -> tuple[Gap, ...]:
    return tuple(
        Gap(gap.required("field", str), gap.required("missing", int), gap.required("unreadable", int))
        for gap in (page.objects("gaps") if "gaps" in page else ())
    )


def read_warnings(page: Fields) -> tuple[str, ...]:
    return tuple(map(str, page.optional("warnings", list) or ()))


def read_breaks(page: Fields) -> tuple[str, ...]:
    return tuple(map(str, page.optional("breaks", list) or ()))


def read_groups(page: Fields) -> list[Group]:
    gaps = read_gaps(page)
    return [
        Group(
            each.required("count", int),
            each.required("values", dict),
            gaps,
            each.optional("mixed_currencies", dict) or {},
        )
        for each in page.objects("groups")
    ]


def read_table(fields: Fields) -> Table:
    name, policy = fields.required("name", str), fields.required("policy", str)
    erasable, proved = fields.required("erasable", bool), bool(fields.optional("proved", bool))
    created, differences = fields.optional("created", bool), fields.optional("differences", dict) or {}
    return Table(name, policy, erasable, proved, fields.optional("require", str) or "", created, differences)
