"""The entries of the audit trail that `Client.activity` lists. They are not verified."""

from dataclasses import dataclass
from datetime import datetime

from ._diff import RecordChange, read_change
from ._listing import Range
from ._model import to_time
from ._wire import Fields


@dataclass(frozen=True, kw_only=True)
class ActivityEntry(RecordChange):
    """One ledger entry in the audit trail: a `RecordChange` with exactly one event."""

    table: str
    ledger_id: str
    sequence: int
    timestamp: datetime
    author: str | None
    """The id of the principal who wrote the entry, optionally with an end user. `Author.parse` splits it."""
    author_name: str | None
    reason: str | None
    """The reason given for an erasure. Only auditors and admins receive it."""
    description: str | None
    """A sentence that describes a change of permissions, table settings or signing keys. None for a record's change."""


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
