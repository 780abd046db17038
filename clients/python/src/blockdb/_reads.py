"""Unverified reads, and reads that are verified by receipts.

A verified read uses the server's listing only to obtain receipts, or to determine which receipts to fetch.
"""

from collections.abc import Callable, Iterable, Iterator
from itertools import starmap
from typing import TypeVar

from ._listing import EntriesAndCursor, Paging, Range, paged, with_values
from ._model import Entry, Gap, OnGaps, Verdict, read_breaks, read_entry, read_found, read_gaps, read_warnings
from ._moment import Asked, Moment
from ._page_receipts import Listed, PageReceipts, parse_page
from ._prover import Prover, as_answer, exists, in_order, unproved
from ._transport import Transport
from ._warnings import begin_checked_state, note_if_expired
from ._wire import Fields, Request, about_key, unless_absent
from .errors import ErasedError, MalformedAnswerError, NotFoundError, UnprovedError

T = TypeVar("T")


class PlainReads:
    """Reads without verification. Warnings, recording gaps and the next cursor are recorded in `paging`."""

    def __init__(
        self,
        transport: Transport,
        on_gaps: OnGaps | None = None,
        verdict: Verdict | None = None,
        paging: Paging | None = None,
    ) -> None:
        self._transport, self._on_gaps, self._verdict = transport, on_gaps, verdict
        self._paging = paging or Paging()

    def get(self, table: str, key: bytes, at: dict[str, object]) -> Entry | None:
        request = about_key("get", table, key, **at)
        return unless_absent(lambda: self._call(request, lambda found: read_found(found, table, key)))

    def _call(
        self, request: Request, read: Callable[[Fields], T], parse: Callable[[bytes], Fields] = Fields.of_success
    ) -> T:
        """Sends a request, and records the warnings and recording gaps of its response, even of a 404 response."""

        def read_with_notes(body: bytes) -> tuple[T, tuple[str, ...], tuple[str, ...]]:
            answer = parse(body)
            return read(answer), read_warnings(answer), read_breaks(answer)

        try:
            result, warnings, breaks = self._transport.send(request, read_with_notes)
        except NotFoundError as error:
            self._note(error.warnings, error.breaks)
            raise
        self._note(warnings, breaks)
        return result

    def _note(self, warnings: tuple[str, ...], breaks: tuple[str, ...]) -> None:
        own = self._paging.expiry_warning
        self._paging.note((own if own and "since_expired" in each else each for each in warnings), breaks)

    def pages(
        self, route: str, query: dict[str, object], at: dict[str, object], read: Callable[[Fields], list[T]]
    ) -> Iterator[T]:
        def read_page(page: Fields) -> tuple[list[T], str | None, tuple[Gap, ...] | None]:
            self._paging.searched = page.optional("searched", str) or ""
            silent = "gaps" not in page and str(query.get("where") or "").strip()
            return read(page), page.optional("cursor", str), None if silent else read_gaps(page)

        def fetch(cursor: str | None) -> tuple[list[T], str | None]:
            request = Request(route, query | self._paging.place(cursor, at))
            items, cursor, gaps = self._call(request, read_page)
            if gaps is None and self._on_gaps:
                raise MalformedAnswerError("the server does not say what it could not compare: upgrade the server")
            if gaps != () and self._verdict:
                self._verdict.unproved.add("gaps")
            if gaps and self._on_gaps:
                self._on_gaps(gaps)
            return items, cursor

        return paged(fetch, self._paging)

    def select(self, route: str, wanted: Range, at: dict[str, object], query: dict[str, object]) -> Iterator[Entry]:
        return self.pages(route, wanted.parameters() | query, at, lambda page: wanted.read_page(page)[0])

    def with_receipts(
        self, receipts: PageReceipts, at: dict[str, object], query: dict[str, object]
    ) -> Iterator[Listed]:
        def fetch(cursor: str | None) -> tuple[list[Listed], str | None]:
            request = Request("scan", receipts.begin_page() | query | self._paging.place(cursor, at))
            return self._call(request, receipts.read_page, parse_page)

        return paged(fetch, self._paging)

    def history(self, table: str, key: bytes, page_size: int | None, reverse: bool = False) -> Iterator[Entry]:
        def read(page: Fields) -> EntriesAndCursor:
            if "key" in page and page.binary("key") != key:
                raise ValueError("it is about a different key than the one requested")
            revisions = [read_entry(each, table, key) for each in with_values(page, "revisions")]
            return revisions, page.optional("cursor", str)

        def fetch(cursor: str | None) -> EntriesAndCursor:
            # A history cursor holds only a position and no point in time, so an untrusted one needs no special
            # handling.
            request = about_key("history", table, key, cursor=cursor, limit=page_size, reverse=reverse)
            if cursor:
                return self._call(request, read)
            return unless_absent(lambda: self._call(request, read)) or ([], None)

        return paged(fetch, self._paging)


class VerifiedRead:
    """One verified read. Each entry of its result is built from a receipt, and checked against the query."""

    def __init__(self, prover: Prover, table: str, asked: Asked, paging: Paging, on_gaps: OnGaps | None = None) -> None:
        self._prover = prover
        self._plain = PlainReads(prover.trust.transport, on_gaps, prover.verdict, paging)
        self._table = table
        self._asked = asked
        self._paging = paging

    def get(self, key: bytes) -> Entry | None:
        ledger = self._prover.trust.holder(self._table, key)
        moment = Moment(self._prover, self._table, self._asked, [ledger])
        begin_checked_state(self._paging, self._prover.trust.transport, self._table, key, self._asked)
        entry = self._get_at(key, moment) if moment.heights else self._prover.entry(self._table, key)
        self._prover.check_silent([ledger])
        self._prover.verdict.unproved.add("newest" if entry else "absent")
        answer = as_answer(entry, self._asked.expiry_time())
        if entry and not answer:
            note_if_expired(self._paging, entry, self._asked)
        return answer

    def _is_shown(self, entry: Entry) -> bool:
        if exists(entry, self._asked.expiry_time()):
            return True
        note_if_expired(self._paging, entry, self._asked)
        return False

    def _get_at(self, key: bytes, moment: Moment) -> Entry | None:
        try:
            shown = self._plain.get(self._table, key, moment.query)
        except ErasedError:
            ledger = next(iter(moment.heights)) if len(moment.heights) == 1 else None
            query: dict[str, object] = {"limit": 1, "ledger": ledger}
            shown = erased_in(self._plain.select("scan", Range(self._table, key), moment.query, query), key)
        return None if shown is None else self._within(moment, self._prover.confirm(shown))

    def _within(self, moment: Moment, entry: Entry) -> Entry:
        if entry.deleted or not moment.includes(entry):
            what = f"entry {entry.sequence} of block {entry.height}"
            raise unproved(f"{what} is no value of the state at {self._asked.parameter or 'present'}", entry)
        return entry

    def scan(self, wanted: Range, reverse: bool, page_size: int | None) -> Iterator[Entry]:
        receipts = PageReceipts(self._prover, wanted)
        query: dict[str, object] = {"reverse": reverse, "limit": page_size}
        rows = self._rows(lambda at: starmap(receipts.confirm, self._plain.with_receipts(receipts, at, query)))
        return (row for row in in_order(rows, reverse=reverse) if self._is_shown(row))

    def find(self, query: dict[str, object]) -> Iterator[Entry]:
        self._prover.verdict.unproved.add("matches")
        wanted = Range(self._table)
        seen = set()
        for entry in self._rows(lambda at: map(self._prover.confirm, self._plain.select("find", wanted, at, query))):
            if entry.key in seen:
                raise unproved(f"the server lists the key {entry.key[:100]!r} twice", entry)
            seen.add(entry.key)
            if self._is_shown(entry):
                yield entry

    def _rows(self, proved_at: Callable[[dict[str, object]], Iterator[Entry]]) -> Iterator[Entry]:
        ledgers = self._prover.trust.holders(self._table)
        moment = Moment(self._prover, self._table, self._asked, ledgers)
        self._prover.check_silent(ledgers)
        self._prover.verdict.unproved |= {"newest", "complete"}
        begin_checked_state(self._paging, self._prover.trust.transport, self._table, None, self._asked)
        for entry in proved_at(moment.query):
            yield self._within(moment, entry)

    def history(self, key: bytes, page_size: int | None, reverse: bool) -> Iterator[Entry]:
        ledger = self._prover.trust.holder(self._table, key)
        moment = Moment(self._prover, self._table, self._asked, [ledger])
        self._prover.verdict.unproved.add("complete")
        previous, step = None, -1 if reverse else 1
        for entry in map(self._prover.confirm, self._plain.history(self._table, key, page_size, reverse)):
            if entry.sequence is None or (previous is not None and (entry.sequence - previous) * step <= 0):
                raise unproved(f"the server lists entry {entry.sequence} twice, or out of order", entry)
            previous = entry.sequence
            if moment.includes(entry):  # The history route has no `at`, so filter here.
                yield entry
            elif not reverse:
                break
        self._prover.check_silent([ledger])


def erased_in(listing: Iterable[Entry], key: bytes) -> Entry:
    """Returns the entry of a key that a get reported as erased, from a listing that starts at that key.

    The get's error response proves nothing. The listing identifies the entry, whose receipt can then be verified.
    """
    first = next(iter(listing), None)
    if first is None or first.key != key:
        raise UnprovedError(f"the server says that the value of {key[:100]!r} was erased, and names no entry")
    return first
