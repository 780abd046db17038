"""Reads scans, searches and histories page by page."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import TypeVar

from ._model import Data, Entry, read_entry, to_bytes
from ._wire import Fields
from .errors import MalformedAnswerError

T = TypeVar("T")

Page = tuple[list[Entry], str | None]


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

    def read_page(self, page: Fields, *, in_transaction: bool = False) -> Page:
        entries = [self.read_entry(each, in_transaction=in_transaction) for each in with_values(page, "entries")]
        return entries, page.optional("cursor", str)


def with_values(page: Fields, name: str) -> list[Fields]:
    entries = page.objects(name)
    if not all("value" in entry or "erasure_sequence" in entry for entry in entries):
        raise ValueError("an entry has no value")
    return entries


def paged(fetch: Callable[[str | None], tuple[list[T], str | None]]) -> Iterator[T]:
    """Fetches the next page when the previous one is used up."""
    cursor = None
    while True:
        entries, following = fetch(cursor)
        if following is not None and following == cursor:
            raise MalformedAnswerError("the listing makes no progress: the server returned the same cursor again")
        yield from entries
        if following is None:
            return
        cursor = following
