"""What has changed between two moments, as the server says. `_verified_diff` derives the same from evidence."""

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
NAMES_MAX = 4 * VALUE_BYTES_MAX  # Each name repeats those around it, so all names can be much longer than the value.


@dataclass(frozen=True)
class ChangeEvent:
    """One thing that has happened to a record."""

    kind: ChangeKind
    sequence: int
    """The revision that was written, has expired or was erased."""
    timestamp: datetime
    author: str | None = None
    author_name: str | None = None
    """Only if the call verifies nothing."""


@dataclass(frozen=True)
class FieldChange:
    """A field that differs. `before` and `after` are JSON, and None where the field is absent."""

    field: str
    before: str | None
    after: str | None


@dataclass(frozen=True, kw_only=True)
class RecordChange:
    """What has happened to one record between two moments."""

    key: bytes
    kind: ChangeKind
    """The net effect. A record that was added and then corrected is "added". One that was changed back is "changed"."""
    before: Entry | None
    after: Entry | None
    previous: Entry | None
    """The last value that both came and went in the period."""
    events: tuple[ChangeEvent, ...]
    """The oldest first; at most the newest 100."""
    event_count: int
    base_sequence: int | None
    """The newest revision at the first moment, also if that is a delete or had expired."""

    @property
    def fields(self) -> list[FieldChange] | None:
        """Those that differ, sorted by name. None unless `before` and `after` are JSON objects of at most 128 KiB."""
        try:
            first, second = (_flat((entry and entry.value) or b"") for entry in (self.before, self.after))
        except (ValueError, RecursionError):
            return None
        changes = (FieldChange(name, first.get(name), second.get(name)) for name in sorted(first | second))
        return [change for change in changes if change.before != change.after]


@dataclass(frozen=True)
class DiffSum:
    """The exact sums of a field over the changed records."""

    before: Decimal
    after: Decimal
    unreadable: int
    """How many values are erased or have no number there."""


@dataclass(frozen=True)
class DiffTotals:
    """The number of changed records of each kind, and the sums of each field."""

    counts: Mapping[ChangeKind, int]
    sums: Mapping[str, DiffSum]
    currencies: frozenset[str]
    """Some that the added values name. With several, a sum may have added euros to dollars."""
    warnings: tuple[str, ...] = ()
    """What the server could not search, so that the counts may be too low."""
    breaks: tuple[str, ...] = ()
    """As `Listing.breaks`."""


def parse_small_object(value: bytes) -> Any:
    """Numbers become bytes, which keep their digits and are no texts."""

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
        parse_constant=int,  # It refuses NaN and Infinity, which are no JSON.
    )


def _flat(value: bytes) -> dict[str, str]:
    """The JSON of the innermost fields of an object, by their names."""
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
    """The changes that were asked for. Without `since`, the period begins before the first entry."""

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
        """The parameters that `activity` takes too."""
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
