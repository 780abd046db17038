"""What the client takes and returns."""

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
"""A key or a value. A text stands for its UTF-8."""

Value = Data | Mapping[str, object]
"""A value. A mapping stands for its JSON, in which a `Decimal` is a number with all its digits."""

Policy = Literal["write-once", "versioned"]

At = int | Sequence[int] | datetime | date | str
"""A height, a cut with one height for each shard, a time, or the end of a day in UTC. Today's date is the present.

A text has one of these in the form that the server takes, such as "12.40.7".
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
    """What the answer of one verified call rests on. Pass a new one as `verdict`, and the call fills it in.

    That of a list covers the rows that the list has given so far. If the call raises, it says nothing.
    """

    keys: set[str] = field(default_factory=set)
    """The trusted keys that have signed the evidence."""
    heights: dict[str, int] = field(default_factory=dict)
    """For each ledger id, the last block of the state that was read. A receipt of the present names none."""
    unproved: set[str] = field(default_factory=set)
    """A word for each thing that is not proved, such as "newest" or "time"."""

    def sentences(self) -> list[str]:
        """A sentence for each thing that is not proved."""
        return [sentence for word, sentence in _SENTENCES.items() if word in self.unproved]


@dataclass(frozen=True, kw_only=True)
class Entry:
    """One revision of a key. A field is None if the server's answer does not have it."""

    table: str
    key: bytes
    value: bytes | None
    """None for a deletion, and for a value that was erased or withheld."""
    deleted: bool = False
    sequence: int | None
    """Its number in its ledger. None for a write of a transaction that is not committed yet."""
    ledger_id: str | None = None
    height: int | None = None
    timestamp: datetime | None = None
    expires_at: datetime | None = None
    author: str | None = None
    """The id of the principal who wrote it, perhaps with an end user. `Author.parse` takes it apart."""
    erasure_sequence: int | None = None
    """The number of the entry in `_erasures` that records the erasure of its value."""
    receipt: str | None = field(default=None, repr=False)
    """The proof in JSON, which anybody with the public key can check. None if the entry was not verified.

    After a proved read it is the page of the proof of state that has this entry, unless a late transaction adds it.
    With `fast_get`, a get has the page of the table's last root, or a receipt if the entry is newer than that.
    """

    @property
    def verified(self) -> bool:
        """Whether all fields come from a checked proof."""
        return self.receipt is not None

    @property
    def state(self) -> Literal["present", "deleted", "erased", "withheld"]:
        """Why it has a value or none. "withheld" means that there is neither the value nor a record of its erasure."""
        if self.deleted or self.value is not None:
            return "deleted" if self.deleted else "present"
        return "withheld" if self.erasure_sequence is None else "erased"

    @property
    def text(self) -> str:
        """The value, decoded from UTF-8."""
        if self.value is None:
            raise ValueError(f"the entry has no value: it is {self.state}")
        return self.value.decode()

    def json(self) -> Any:
        """The value, parsed as JSON. A number with a fraction or an exponent is an exact `Decimal`."""
        return json.loads(self.text, parse_float=Decimal)


@dataclass(frozen=True, kw_only=True)
class Place:
    """Where the ledger has one verified put or delete."""

    table: str
    key: bytes
    ledger_id: str
    sequence: int
    height: int
    timestamp: datetime
    existing: bool
    """Whether a write-once key had this value already. Then this is the place of the earlier entry."""


@dataclass(frozen=True, kw_only=True)
class Commit:
    """Where a write is in the ledger. Unless the write was verified, this is the server's word."""

    ledger_id: str
    sequence: int
    """The number of the first entry. For a transaction, that of the entry which records its commit."""
    height: int
    block_hash: str
    timestamp: datetime
    existing: bool
    """Whether the same write was in the ledger already, so that nothing was added."""
    transaction_id: str | None
    """For `Client.bundle`. Transactions have one, and so do batches that span several shards."""
    places: tuple[Place, ...] = ()
    """After a verified write, the place of each key, in the order in which they were sent."""

    @property
    def verified(self) -> bool:
        """Whether all fields come from a checked proof."""
        return bool(self.places)


@dataclass(frozen=True, kw_only=True)
class Erasure:
    """What the server reports of an erasure. This is not verified."""

    sequence: int
    """The number of the entry in `_erasures` that records it."""
    pending: bool
    """Whether a member of the cluster or the continuous backup may still have the value. Erase again to ask again."""
    copies: tuple[str, ...]
    """The known backups, and the files that a repair has set aside, which may still have the value."""
    warnings: tuple[str, ...] = ()
    """Where else the value may live on, such as under another Redis key, with what to do."""


@dataclass(frozen=True, kw_only=True)
class ErasedRevisions:
    """What the server reports after it has erased the revisions of a record. This is not verified."""

    erased: int
    """How many values the last attempt of this call has erased."""
    remaining: int
    """How many values the record still has: a newest one that should stay, and those that were written meanwhile."""
    last: Erasure | None
    """The newest erasure, and where any of the values may still be. None if none of the revisions ever had a value."""
    warnings: tuple[str, ...] = ()
    """As in `Erasure`, even if nothing was erased."""


@dataclass(frozen=True)
class Gap:
    """In how many entries a field was missing or null, and in how many it had another type or form."""

    field: str
    missing: int
    unreadable: int


OnGaps = Callable[[tuple[Gap, ...]], object]
"""Takes the gaps of each page that has some."""


@dataclass(frozen=True)
class Group:
    """One row of `Client.groups`."""

    count: int
    values: Mapping[str, Any]
    """By names such as `date:month` and `sum(total)`. A number is an `int` or an exact `Decimal`."""
    gaps: tuple[Gap, ...]
    """What the whole search could not read, so that its sums lack it."""
    mixed_currencies: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """A warning, if a sum may mix currencies: up to five values of each currency field that has several."""


@dataclass(frozen=True)
class Table:
    """A table and its rules."""

    name: str
    policy: str
    erasable: bool
    proved: bool = False
    """Whether it gives the proofs of state that a client with `proved=True` needs."""
    require: str = ""
    """The condition that new values must meet. It is empty if there is none."""
    created: bool | None = field(default=None, compare=False)
    """Only from `create_table`: False if the table had been created before."""
    differences: Mapping[str, str] = field(default_factory=dict, compare=False)
    """Only from `create_table`: the table's own value of each property that is not as asked."""


@checked
@dataclass(frozen=True)
class Put:
    """An operation of a batch, with the arguments of `Client.put`."""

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
    """An operation of a batch, with the arguments of `Client.delete`."""

    key: Data
    _: KW_ONLY
    table: str = DEFAULT
    if_sequence: int | None = None


def quote(text: str) -> str:
    """Makes a text into a literal for the conditions of `Client.find`. Use it for all texts from users."""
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
    """Reads the answer to a get."""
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
