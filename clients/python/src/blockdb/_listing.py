"""Pagination for scans, searches and histories."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Generic, TypeVar

from ._model import Data, Entry, read_entry, to_bytes
from ._wire import Fields
from .errors import MalformedAnswerError

T = TypeVar("T")

EntriesAndCursor = tuple[list[Entry], str | None]


@dataclass(frozen=True)
class Page(Generic[T]):
    """One page of a `Listing`, as `Listing.page` returns it."""

    items: list[T]
    """The page's items. A page may be short or empty even though more pages follow."""
    cursor: str | None
    """The argument of `Listing.page` that fetches the next page, even in another process. None on the last page."""
    searched: str = ""
    warnings: tuple[str, ...] = ()
    breaks: tuple[str, ...] = ()


@dataclass
class Paging:
    """The pagination state of one read: which pages to fetch, and the cursor and warnings that the server returned."""

    one_page: bool = False
    start: str | None = None
    untrusted: bool = False
    following: str | None = None
    searched: str = ""
    warnings: tuple[str, ...] = ()
    breaks: tuple[str, ...] = ()
    report: Callable[[str], None] | None = None
    """Called with each new warning or recording gap message. None for the client's internal reads."""
    expiry_warning: str | None = None
    """If set, a message that replaces the server's warning about expired records."""

    def note(self, warnings: Iterable[str] = (), breaks: Iterable[str] = ()) -> None:
        known = {*self.warnings, *self.breaks}
        self.warnings = tuple(dict.fromkeys((*self.warnings, *warnings)))
        self.breaks = tuple(dict.fromkeys((*self.breaks, *breaks)))
        for sentence in self.warnings + self.breaks:
            if self.report and sentence not in known:
                self.report(sentence)

    def place(self, cursor: str | None, at: dict[str, object]) -> dict[str, object]:
        """Returns the query parameters that select a page and its point in time.

        A cursor contains its own point in time, which replaces `at` unless the cursor is untrusted.
        """
        if not cursor:
            return at
        return {**at, "untrusted_cursor": cursor} if self.untrusted else {"cursor": cursor}

    def require_whole(self, what: str) -> None:
        if self.one_page:
            raise ValueError(f"{what} is checked as a whole, and has no cursor: iterate over it, or pass verify=False")


class Listing(Iterator[T]):
    """An iterator that fetches pages on demand. To serve one page per web request, call `page` instead."""

    def __init__(self, read: Callable[[Paging], Iterator[T]], report: Callable[[str], None] | None = None) -> None:
        self._read, self._paging = read, Paging(report=report)
        self._items = read(self._paging)

    def __next__(self) -> T:
        return next(self._items)

    def close(self) -> None:
        """Ends the iteration. No further pages are fetched."""
        self._items = iter(())

    def page(self, cursor: str | None = None, *, untrusted: bool = False) -> Page[T]:
        """Returns the first page, or the page at `cursor`, a `Page.cursor` from a call with the same arguments.

        Pass `untrusted=True` if the cursor comes from a user. The server then uses only the cursor's position, and not
        its point in time. Each page shows the point in time that the call specifies, by default the present.
        """
        paging = Paging(one_page=True, start=cursor or None, untrusted=untrusted, report=self._paging.report)
        items = list(self._read(paging))
        return Page(items, paging.following, paging.searched, paging.warnings, paging.breaks)

    @property
    def searched(self) -> str:
        """The server's description of what it searched, or empty.

        Only an unverified `diff` or `activity` sets it, once a page has been fetched.
        """
        return self._paging.searched

    @property
    def warnings(self) -> tuple[str, ...]:
        """Messages about what the server omitted or could not search. Show them, as the list may be incomplete."""
        return self._paging.warnings

    @property
    def breaks(self) -> tuple[str, ...]:
        """Messages about recording gaps in the period: intervals in which the ledger may have missed changes.

        Show them to the user together with `warnings`.
        """
        return self._paging.breaks


@dataclass(frozen=True)
class Range:
    """The requested keys of a table: those with `prefix`, from `start` (inclusive) to `stop` (exclusive)."""

    table: str
    prefix: bytes | None = None
    start: bytes | None = None
    stop: bytes | None = None

    @staticmethod
    def of(table: str, *bounds: Data | None) -> "Range":
        return Range(table, *(None if bound is None else to_bytes(bound) for bound in bounds))

    def parameters(self) -> dict[str, object]:
        return {"table": self.table, "encoding": "base64", "prefix": self.prefix, "from": self.start, "to": self.stop}

    def read_key(self, fields: Fields) -> bytes:
        key = fields.binary("key")
        if not key.startswith(self.prefix or b"") or key < (self.start or b"") or (self.stop and key >= self.stop):
            raise ValueError("it has a key that was not requested")
        return key

    def read_entry(self, fields: Fields, *, in_transaction: bool = False) -> Entry:
        return read_entry(fields, self.table, self.read_key(fields), in_transaction=in_transaction)

    def read_page(self, page: Fields, *, in_transaction: bool = False) -> EntriesAndCursor:
        entries = [self.read_entry(each, in_transaction=in_transaction) for each in with_values(page, "entries")]
        return entries, page.optional("cursor", str)


def with_values(page: Fields, name: str) -> list[Fields]:
    entries = page.objects(name)
    if not all("value" in entry or "erasure_sequence" in entry for entry in entries):
        raise ValueError("an entry has no value")
    return entries


def paged(fetch: Callable[[str | None], tuple[list[T], str | None]], paging: Paging | None = None) -> Iterator[T]:
    """Yields the items of successive pages, fetching each page only when the previous one is exhausted."""
    paging = paging or Paging()
    cursor = paging.start
    while True:
        entries, following = fetch(cursor)
        if following is not None and following == cursor:
            raise MalformedAnswerError("the listing makes no progress: the server returned the same cursor again")
        yield from entries
        if following is None or paging.one_page:
            paging.following = following  # Set only once the whole page has been consumed.
            return
        cursor = following
