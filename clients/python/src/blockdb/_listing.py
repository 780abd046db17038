"""Reads scans, searches and histories page by page."""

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
    """A part of a `Listing`."""

    items: list[T]
    """There may be few or none, although more follow."""
    cursor: str | None
    """Asks for the next page, also in another process. None on the last page."""
    searched: str = ""
    warnings: tuple[str, ...] = ()
    breaks: tuple[str, ...] = ()


@dataclass
class Paging:
    """Which pages a read fetches, and what the server has said about them."""

    one_page: bool = False
    start: str | None = None
    untrusted: bool = False
    following: str | None = None
    searched: str = ""
    warnings: tuple[str, ...] = ()
    breaks: tuple[str, ...] = ()
    report: Callable[[str], None] | None = None
    """Gets each new sentence. None for a read that the client makes for itself."""
    expiry_warning: str | None = None
    """Replaces the server's sentence about expired records."""

    def note(self, warnings: Iterable[str] = (), breaks: Iterable[str] = ()) -> None:
        known = {*self.warnings, *self.breaks}
        self.warnings = tuple(dict.fromkeys((*self.warnings, *warnings)))
        self.breaks = tuple(dict.fromkeys((*self.breaks, *breaks)))
        for sentence in self.warnings + self.breaks:
            if self.report and sentence not in known:
                self.report(sentence)

    def place(self, cursor: str | None, at: dict[str, object]) -> dict[str, object]:
        """The parameters of a page. A cursor contains its moment, which counts unless the cursor is untrusted."""
        if not cursor:
            return at
        return {**at, "untrusted_cursor": cursor} if self.untrusted else {"cursor": cursor}

    def require_whole(self, what: str) -> None:
        if self.one_page:
            raise ValueError(f"{what} is checked as a whole, and has no cursor: iterate over it, or pass verify=False")


class Listing(Iterator[T]):
    """An iterator that fetches pages as you go. A web application asks for one `page` at a time instead."""

    def __init__(self, read: Callable[[Paging], Iterator[T]], report: Callable[[str], None] | None = None) -> None:
        self._read, self._paging = read, Paging(report=report)
        self._items = read(self._paging)

    def __next__(self) -> T:
        return next(self._items)

    def close(self) -> None:
        """Ends the iteration."""
        self._items = iter(())

    def page(self, cursor: str | None = None, *, untrusted: bool = False) -> Page[T]:
        """The first page, or the one for a `Page.cursor` of a call with the same arguments.

        Pass `untrusted=True` if the cursor comes from a user. Only its position then counts, so each page shows the
        moment of the call, by default the present.
        """
        paging = Paging(one_page=True, start=cursor or None, untrusted=untrusted, report=self._paging.report)
        items = list(self._read(paging))
        return Page(items, paging.following, paging.searched, paging.warnings, paging.breaks)

    @property
    def searched(self) -> str:
        """Once an unverified `diff` or `activity` has fetched a page: what the server has searched, if it says so."""
        return self._paging.searched

    @property
    def warnings(self) -> tuple[str, ...]:
        """What the server could not search, or has left out. Show them, because the list may lack entries."""
        return self._paging.warnings

    @property
    def breaks(self) -> tuple[str, ...]:
        """The times of the period in which the ledger may have missed changes, in sentences. Show them too."""
        return self._paging.breaks


@dataclass(frozen=True)
class Range:
    """The keys of a table that were asked for."""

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
    """Fetches the next page when the previous one is used up."""
    paging = paging or Paging()
    cursor = paging.start
    while True:
        entries, following = fetch(cursor)
        if following is not None and following == cursor:
            raise MalformedAnswerError("the listing makes no progress: the server returned the same cursor again")
        yield from entries
        if following is None or paging.one_page:
            paging.following = following  # A reader that has stopped within the page gets no cursor.
            return
        cursor = following
