"""Derives the changes between two points in time from receipts.

The server's unverified list, or a state proof, determines which receipts to fetch.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import datetime

from ._author import Author, is_left_out, may_be_named
from ._changed_field import ChangedField
from ._diff import ChangeEvent, ChangeKind, DiffQuery, RecordChange
from ._listing import Paging, Range
from ._model import EPOCH, Entry, OnGaps, now, to_time
from ._moment import Asked, Moment, leave_time_open
from ._prover import Prover, exists
from ._reads import PlainReads
from ._state import ProvedReads
from ._wire import Fields
from .errors import RefusedError, UnprovedError

EVENTS_MAX = 100
_LEFT_OUT_WARNING = "The filter leaves out entries "
_LEFT_OUT_ERROR = (
    "a verified list for this author could lack changes, because it leaves out entries by 'several users',"
    " with an overruled user or with several references: ask without the author"
)


class VerifiedDiff:
    """One verified diff. The constructor resolves and verifies the snapshots at the start and end of the period."""

    def __init__(
        self, prover: Prover, query: DiffQuery, paging: Paging, *, proved: bool, on_gaps: OnGaps | None = None
    ) -> None:
        self._prover, self._query, self._table = prover, query, query.keys.table
        self._proved = proved
        self._field = ChangedField(query.changed_field) if query.changed_field else None
        self._paging = paging
        self._plain = PlainReads(prover.trust.transport, on_gaps, prover.verdict, self._paging)
        # For auxiliary reads, whose warnings concern another period and are discarded.
        self._aside = PlainReads(prover.trust.transport)
        since = query.since or Asked(time=EPOCH)
        try:
            self._start = self._moment(since) if query.since else None
        except RefusedError as error:
            if error.reason != "NO_SUCH_MOMENT" or not since.time or since.time > now():
                raise
            # The server claims that `since` predates the database. Each entry's timestamp is checked instead.
            self._start = None
        self._end = self._moment(query.until)
        self._heights = self._start.heights if self._start else {}
        if any(height > self._end.heights[ledger] for ledger, height in self._heights.items()):
            raise ValueError("the period ends before it begins: since must be the earlier point in time")
        self._is_time_claimed = False
        self._start_time, self._end_time = self._time_of(since, self._start), self._time_of(query.until, self._end)

    def _moment(self, asked: Asked) -> Moment:
        holders = self._prover.trust.holders(self._table)
        return Moment(self._prover, self._table, asked, holders, proved=self._proved).with_heights()

    def _time_of(self, asked: Asked, moment: Moment | None) -> datetime:
        def read(page: Fields) -> list[datetime]:
            return [to_time(Fields(page.required("to", dict)).required("time", int))]

        if not (moment and asked.heights):
            return asked.time or now()
        if shown := moment.timestamp():
            return shown
        self._is_time_claimed = True
        nothing = DiffQuery(Range(self._table, stop=b"\0"), asked, asked)
        return next(nothing.pages(self._aside, read, {}))

    def _is_before(self, entry: Entry) -> bool:
        return self._start.includes(entry) if self._start else (entry.timestamp or EPOCH) <= self._start_time

    def _hints(self, query: DiffQuery) -> Iterator[RecordChange]:
        start, end = self._start and self._start.dated(self._start_time), self._end.dated(self._end_time)
        previous = b""
        for hint in query.changes(self._plain, {"from": start, "to": end, "keys_only": True}):
            self._refuse_left_out()
            if hint.key <= previous:
                raise UnprovedError(f"the server lists the key {hint.key[:100]!r} twice, or out of order")
            # Reject a filter by principal name: receipts have only ids, so it would match nothing.
            for event in hint.events:
                author, wanted = Author.parse(event.author), query.author or ""
                if (
                    event.author_name
                    and f"{wanted}/".startswith(f"{event.author_name}/")
                    and not author.matches(wanted)
                ):
                    raise ValueError(f"the name of an author is not proved: give the id, perhaps {author.principal!r}")
            previous = hint.key
            yield hint
        self._refuse_left_out()

    def _refuse_left_out(self) -> None:
        if any(warning.startswith(_LEFT_OUT_WARNING) for warning in self._paging.warnings):
            raise ValueError(_LEFT_OUT_ERROR)

    def listed(self) -> Iterator[RecordChange]:
        """Yields the changes that the server lists, each rebuilt from receipts. Completeness is not proved."""
        self._prover.verdict.unproved |= {"newest", "complete"} | ({"matches"} if self._query.where else set())
        for hint in self._hints(self._query):
            sequences = [hint.base_sequence, *(event.sequence for event in hint.events)]
            if hint.event_count > len(hint.events):
                sequences = [entry.sequence for entry in self._aside.history(self._table, hint.key, None)]
            change = self._derive(hint.key, sequences)
            if change is None:
                raise UnprovedError(f"the server lists the key {hint.key[:100]!r}, whose receipts show no such change")
            yield change

    def complete(self, proved: ProvedReads) -> Iterator[RecordChange]:
        """Yields all changes, with a proof of completeness.

        The candidates come from a state proof at the end of the period, which has the newest revision of every key,
        including deletions.
        """
        prover, query, end = self._prover, self._query, Asked(tuple(self._end.heights.values()))
        prover.verdict.unproved.add("erasures")
        if query.author:
            next(self._hints(query), None)  # Raises if the author filter is a principal's name.
        erased = {hint.key for hint in self._hints(replace(query, kinds=("erased",), author=None, changed_field=None))}
        for newest in proved.scan(prover, query.keys, end, query.page_size, with_absent=True):
            self._note_expiry(newest)
            expired = exists(newest, self._start_time) != exists(newest, self._end_time)
            if self._is_new(newest) or expired or newest.state == "erased" or newest.key in erased:
                base, others = None, []
                for each in proved.history(prover, self._table, newest.key, end, query.page_size):
                    base = base if self._is_new(each) else each.sequence
                    others += [each.sequence] if self._is_new(each) or each.state == "erased" else []
                if change := self._derive(newest.key, [base, *others]):
                    yield change

    def _is_new(self, entry: Entry) -> bool:
        return (entry.height or 0) > self._heights.get(entry.ledger_id or "", -1)

    def _note_expiry(self, entry: Entry) -> None:
        if entry.expires_at and self._is_time_claimed:
            leave_time_open(self._prover, self._proved, "expiry")

    def _note_author(self, entry: Entry) -> None:
        if self._proved and may_be_named(Author.parse(entry.author or ""), self._query.author or ""):
            self._prover.verdict.unproved.add("author")

    def _derive(self, key: bytes, sequences: Iterable[int | None]) -> RecordChange | None:
        """Builds a record's change from the receipts of the given revisions. None if it does not match the query."""
        record = _Timeline(self._query, self._field)
        for sequence in sorted({each for each in sequences if each is not None}):
            entry = self._prover.entry(self._table, key, sequence)
            if entry is None:
                raise UnprovedError(f"the server names entry {sequence}, and has no receipt for it")
            if not self._end.includes(entry):
                break
            self._note_expiry(entry)
            if self._is_before(entry):
                record.begin(entry, self._start_time)
            else:
                record.write(entry)
                self._note_author(entry)
            erasure = self._prover.erasure(entry) if entry.state == "erased" else None
            if erasure and self._end.includes(erasure) and not self._is_before(erasure):
                record.note("erased", entry, erasure.timestamp, erasure.author)
                self._note_author(erasure)
        record.expire(self._end_time)
        return record.change(key)


class _Timeline:
    """Accumulates one record's change over a period. It receives the revisions in order, and keeps only a few."""

    def __init__(self, query: DiffQuery, field: ChangedField | None) -> None:
        self._query, self._field = query, field
        self._events: deque[ChangeEvent] = deque(maxlen=EVENTS_MAX)
        self._count = 0
        self._is_wanted = False
        self._base: int | None = None
        self._before: Entry | None = None
        self._previous: Entry | None = None
        self._current: Entry | None = None

    def begin(self, entry: Entry, time: datetime) -> None:
        self._base = entry.sequence
        self._before = self._current = entry if exists(entry, time) else None

    def write(self, entry: Entry) -> None:
        if not entry.deleted:
            self.expire(entry.timestamp or EPOCH)
        kind: ChangeKind = "deleted" if entry.deleted else "changed" if self._current else "added"
        self.note(kind, entry, entry.timestamp, entry.author)
        self._replace(None if entry.deleted else entry)

    def expire(self, time: datetime) -> None:
        if self._current and not exists(self._current, time):
            self.note("expired", self._current, self._current.expires_at, None)
            self._replace(None)

    def _replace(self, entry: Entry | None) -> None:
        if self._current and self._current is not self._before:
            self._previous = self._current
        self._current = entry

    def note(self, kind: ChangeKind, entry: Entry, time: datetime | None, author: str | None) -> None:
        self._events.append(ChangeEvent(kind, entry.sequence or 0, time or EPOCH, author))
        self._count += 1
        wanted, recorded = self._query.author, Author.parse(author)
        if kind not in (self._query.kinds or (kind,)):
            return
        if wanted is None or recorded.matches(wanted):
            self._is_wanted |= self._changes_field(kind, entry)
        elif wanted and is_left_out(recorded, wanted) and self._changes_field(kind, entry):
            raise ValueError(_LEFT_OUT_ERROR)

    def _changes_field(self, kind: ChangeKind, entry: Entry) -> bool:
        if self._field is None:
            return True
        if kind == "erased" or self._current is None:
            return False
        return self._field.differs(self._current, entry if kind == "changed" else None)

    def change(self, key: bytes) -> RecordChange | None:
        if not self._is_wanted:
            return None
        # An erasure is the last event only if it erased the newest value, or if it is the only event.
        last = self._events[-1].kind
        return RecordChange(
            key=key,
            kind=last if last not in ("added", "changed") else "changed" if self._before else "added",
            before=self._before,
            after=self._current,
            previous=self._previous,
            events=tuple(sorted(self._events, key=lambda event: event.timestamp)),
            event_count=self._count,
            base_sequence=self._base,
        )
