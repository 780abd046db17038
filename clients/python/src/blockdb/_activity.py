"""Who did what, as the server says."""

from dataclasses import dataclass
from datetime import datetime

from ._diff import RecordChange, read_change
from ._listing import Range
from ._model import to_time
from ._wire import Fields


@dataclass(frozen=True, kw_only=True)
class ActivityEntry(RecordChange):
    """What one entry of the ledger has done. It has one event."""

    table: str
    ledger_id: str
    sequence: int
    timestamp: datetime
    author: str | None
    """`Author.parse` finds the end user in it."""
    author_name: str | None
    reason: str | None
    """That of an erasure, for auditors and admins."""
    description: str | None
    """A sentence about a change of rights, rules or keys. None for a record."""


def read_activity(page: Fields) -> list[ActivityEntry]:
    return [
        ActivityEntry(
            **vars(read_change(row, Range(row.required("table", str)))),
            table=row.required("table", str),
            ledger_id=row.required("ledger_id", str),
            sequence=row.required("sequence_number", int),
            timestamp=to_time(row.required("timestamp", int)),
            author=row.required("author", str) or None,
            author_name=row.optional("author_name", str),
            reason=row.optional("reason", str),
            description=row.optional("description", str),
        )
        for row in page.objects("entries")
    ]
