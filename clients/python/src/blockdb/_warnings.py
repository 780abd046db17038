"""Warns the application when the result of a historical read may be incomplete."""

import logging
from collections.abc import Callable
from functools import lru_cache

from ._listing import Paging
from ._model import EPOCH, Entry, read_breaks
from ._moment import Asked
from ._prover import exists
from ._transport import Transport
from ._wire import Request, lacks_route
from .errors import Error, RefusedError

REMEMBERED_MAX = 1000

_LOG = logging.getLogger("blockdb")
_EXPIRED = "Some records have expired since then, and are left out: since_expired includes them."
_MAYBE_EXPIRED = "If records have expired since then, they are left out: with a time, since_expired includes them."


class ReadWarnings:
    def __init__(self, listener: Callable[[str], object] | None) -> None:
        # The default listener logs each message only once. Otherwise every history would log the same old recording
        # gap.
        self._listener = lru_cache(REMEMBERED_MAX)(_LOG.warning) if listener is None else listener

    def of(self, table: str | None) -> Callable[[str], None]:
        """Returns a function that reports warnings about a table, or about all tables if `table` is None."""

        def report(sentence: str) -> None:
            warning = sentence if table is None else f"Table {table}: {sentence}"
            try:
                self._listener(warning)
            except Exception:  # A listener's exception could be mistaken for a malformed response, and cause a retry.
                _LOG.exception("on_warning failed on: %s", warning)

        return report


def begin_checked_state(paging: Paging, transport: Transport, table: str, key: bytes | None, asked: Asked) -> None:
    """Sets up the warnings of a verified read, which sends the server block heights instead of a time.

    Without the time, the server reports no recording gaps, so they are fetched separately. It also cannot determine
    whether a record had already expired at that time, so its expiry warning is replaced.
    """
    paging.expiry_warning = _MAYBE_EXPIRED
    if asked.time and not paging.start:
        note_breaks(paging, transport, table, key, asked)


def note_breaks(paging: Paging, transport: Transport, table: str, key: bytes | None, end: Asked) -> None:
    """Fetches the recording gaps up to `end`, which proofs do not contain, and adds them to `paging`.

    A failure of this request becomes a warning, and does not fail the read.
    """
    request = Request("breaks", {"table": table, "encoding": "base64", "key": key, "to": end.parameter})
    try:
        paging.note(breaks=transport.call(request, read_breaks))
    except Error as error:
        if not (isinstance(error, RefusedError) and lacks_route(error)):
            paging.note(breaks=[f"Changes may be missing: recording gaps cannot be read ({error})."])


def note_if_expired(paging: Paging, absent: Entry, asked: Asked) -> None:
    """Warns if a revision that a historical read omits has expired only since the requested point in time.

    A block height has no verified time, so in that case the warning says only that records may have expired.
    """
    if asked.parameter and exists(absent, asked.time or EPOCH):
        paging.note([_EXPIRED if asked.time else _MAYBE_EXPIRED])
