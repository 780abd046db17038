"""The types and unverified queries for the changes between two points in time.

`_verified_diff` derives the same results from proofs.
"""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import MAX_PREC, Context, Decimal
from typing import Any, Literal, TypeVar, cast, get_args

from ._listing import Range
from ._model import At, Entry, now, read_breaks, read_entry, read_warnings, to_time
from ._moment import Asked
from ._reads import PlainReads
from ._wire import Fields

T = TypeVar("T")

ChangeKind = Literal["added", "changed", "deleted", "expired", "erased"]

VALUE_BYTES_MAX = 128 << 10
# The limit on the total length of a value's flattened field names. Each name repeats its parents' names, so the total
# can far exceed the value's size.
NAMES_MAX = 4 * VALUE_BYTES_MAX


@dataclass(frozen=True)
class ChangeEvent:
    """One event in a record's history: a write, a deletion, an expiry or an erasure."""

    kind: ChangeKind
    sequence: int
    """The sequence number of the revision that was written, expired or was erased."""
    timestamp: datetime
    author: str | None = None
    author_name: str | None = None
    """The name of the author's principal. Only unverified calls provide it."""


@dataclass(frozen=True)
class FieldChange:
    """A field that differs between two values. `before` and `after` are JSON text, or None if the field is absent."""

    field: str
    before: str | None
    after: str | None


@dataclass(frozen=True, kw_only=True)
class RecordChange:
    """The change of one record between two points in time."""

    key: bytes
    kind: ChangeKind
    """The net effect: "added" for a record that was added and then corrected, "changed" even if it was changed back."""
    before: Entry | None
    after: Entry | None
    previous: Entry | None
    """The last value that was both written and superseded (replaced, deleted or expired) within the period, if any."""
    events: tuple[ChangeEvent, ...]
    """The record's events in the period, oldest first. Only the newest 100 are kept; `event_count` counts all."""
    event_count: int
    base_sequence: int | None
    """The sequence number of the newest revision at the start of the period, even if it is a delete or had expired."""

    @property
    def fields(self) -> list[FieldChange] | None:
        """The fields that differ, sorted by name. None unless both values are JSON objects of at most 128 KiB."""
        try:
            first, second = (_flat((entry and entry.value) or b"") for entry in (self.before, self.after))
        except (ValueError, RecursionError):
            return None
        changes = (FieldChange(name, first.get(name), second.get(name)) for name in sorted(first | second))
        return [change for change in changes if change.before != change.after]


@dataclass(frozen=True)
class DiffSum:
    """The exact sums of one field over the changed records, at the start and at the end of the period."""

    before: Decimal
    after: Decimal
    unreadable: int
    """The number of values that the sums omit, because they are erased or have no number in the field."""


@dataclass(frozen=True)
class DiffTotals:
    """The result of `Client.diff_totals`: the number of changed records of each kind, and the sums of each field."""

    counts: Mapping[ChangeKind, int]
    sums: Mapping[str, DiffSum]
    currencies: frozenset[str]
    """Some of the currencies that the summed values name. If there are several, a sum may mix euros and dollars."""
    warnings: tuple[str, ...] = ()
    """Messages about what the server could not search. If there are any, the counts may be too low."""
    breaks: tuple[str, ...] = ()
    """Messages about recording gaps in the period: intervals in which the ledger may have missed changes."""


def parse_small_object(value: bytes) -> Any:
    """Parses a JSON object of at most 128 KiB without duplicate names, or raises a ValueError.

    Numbers are returned as bytes, which preserves their digits and distinguishes them from strings.
    """

    def unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        if len(dict(pairs)) < len(pairs):
            raise ValueError("a field occurs twice")
        return dict(pairs)

    if len(value) > VALUE_BYTES_MAX or not value.lstrip().startswith(b"{"):
        raise ValueError("the value is no small object")
    return json.loads(
        value.decode(),
        object_pairs_hook=unique,
        parse_float=str.encode,
        parse_int=str.encode,
        parse_constant=int,  # int raises for NaN and Infinity, which are not valid JSON.
    )


def _flat(value: bytes) -> dict[str, str]:
    """Flattens a JSON object to a mapping from each leaf field's dotted name to its JSON text."""
    fields, waiting, names = {}, [("", parse_small_object(value))], 0
    for path, members in waiting:
        for name, inner in members.items():
            field = path + (name if re.fullmatch(r"[\w$@/-]+", name) else '"' + name.replace('"', '""') + '"')
            if (names := names + len(field)) > NAMES_MAX:
                raise ValueError("the names are too long")
            if inner and isinstance(inner, dict):
                waiting.append((field + ".", inner))
            else:
                fields[field] = _json_of(inner)
    return fields


def _json_of(value: object) -> str:
    if isinstance(value, list):
        return "[" + ",".join(map(_json_of, value)) + "]"
    if isinstance(value, dict):
        return "{" + ",".join(":".join(map(_json_of, field)) for field in value.items()) + "}"
    return value.decode() if isinstance(value, bytes) else json.dumps(value, ensure_ascii=False, allow_nan=False)


def to_kind(name: str) -> ChangeKind:
    if name not in get_args(ChangeKind):
        raise ValueError(f"a kind is one of {', '.join(get_args(ChangeKind))}, not {name!r}")
    return cast(ChangeKind, name)


@dataclass(frozen=True)
class DiffQuery:
    """The parameters of a diff. If `since` is None, the period begins before the first entry."""

    keys: Range
    since: Asked | None
    until: Asked
    kinds: tuple[ChangeKind, ...] = ()
    author: str | None = None
    where: str | None = None
    page_size: int | None = None
    changed_field: str | None = None

    @staticmethod
    def of(
        keys: Range,
        since: At | None,
        until: At | None,
        kinds: Iterable[ChangeKind],
        author: str | None,
        where: str | None,
        changed_field: str | None,
        page_size: int | None,
    ) -> "DiffQuery":
        if isinstance(kinds, str):
            raise TypeError(f"kinds must be a list, such as [{kinds!r}], not str")
        period = None if since is None else Asked.of(since), Asked.of(until)
        return DiffQuery(keys, *period, tuple(map(to_kind, kinds)), author, where, page_size, changed_field)

    def filters(self) -> dict[str, object]:
        """Returns the query parameters that the routes `diff` and `activity` have in common."""
        return {
            "from": self.since and (self.since.parameter or now().date()),
            "to": self.until.parameter,
            "kind": ",".join(self.kinds),
            "author": self.author,
            "where": self.where,
            "changed_field": self.changed_field or None,
            "limit": self.page_size,
        }

    def pages(self, plain: PlainReads, read: Callable[[Fields], list[T]], more: dict[str, object]) -> Iterator[T]:
        query = self.keys.parameters() | {"from_key": self.keys.start, "to_key": self.keys.stop}
        return plain.pages("diff", query | self.filters() | more, {}, read)

    def changes(self, plain: PlainReads, more: dict[str, object]) -> Iterator[RecordChange]:
        return self.pages(plain, lambda page: [read_change(row, self.keys) for row in page.objects("changes")], more)

    def totals(self, plain: PlainReads, fields: str | None) -> DiffTotals:
        pages = list(self.pages(plain, _read_totals, {"count": True, "sum": fields}))
        sums, add = dict(pages[0].sums), Context(prec=MAX_PREC).add
        for name, more in (each for page in pages[1:] for each in page.sums.items()):
            old = sums[name]
            sums[name] = DiffSum(
                add(old.before, more.before), add(old.after, more.after), old.unreadable + more.unreadable
            )
        currencies = frozenset(each for page in pages for each in page.currencies)
        counts = {kind: sum(page.counts[kind] for page in pages) for kind in pages[0].counts}
        warnings = tuple(dict.fromkeys(each for page in pages for each in page.warnings))
        return DiffTotals(counts, sums, currencies, warnings, pages[0].breaks)


def read_change(row: Fields, keys: Range) -> RecordChange:
    key = keys.read_key(row)

    def value(name: str) -> Entry | None:
        fields, ledger = row.optional(name, dict), row.required("ledger_id", str)
        return replace(read_entry(Fields(fields), keys.table, key), ledger_id=ledger) if fields else None

    return RecordChange(
        key=key,
        kind=to_kind(row.required("kind", str)),
        before=value("before"),
        after=value("after"),
        previous=value("previous"),
        events=tuple(map(_read_event, row.objects("events"))),
        event_count=row.required("event_count", int),
        base_sequence=row.optional("base_sequence", int),
    )


def _read_event(event: Fields) -> ChangeEvent:
    return ChangeEvent(
        to_kind(event.required("kind", str)),
        event.required("sequence_number", int),
        to_time(event.required("timestamp", int)),
        event.required("author", str) or None,
        event.optional("author_name", str),
    )


def _read_totals(page: Fields) -> list[DiffTotals]:
    totals, sums = Fields(page.required("totals", dict)), {}
    for each in totals.objects("sums"):
        before, after = (Decimal(each.required(side, str)) for side in ("before", "after"))
        sums[each.required("field", str)] = DiffSum(before, after, each.required("unreadable", int))
    currencies = frozenset(map(str, totals.required("currencies", list)))
    counts = {kind: totals.required(kind, int) for kind in get_args(ChangeKind)}
    return [DiffTotals(counts, sums, currencies, read_warnings(page), read_breaks(page))]
