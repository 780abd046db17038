"""Verifies the entries of a scan with the receipts that are embedded in its pages."""

import json
import re

from ._ledger import Ledger
from ._listing import Range
from ._model import Entry
from ._prover import Prover
from ._trust import Served
from ._verifier import Checkpoint
from ._wire import Fields
from .errors import SignatureError, StaleCheckpointError

Listed = tuple[Entry, Served | None]

# Matches a page's `receipt` field. A receipt has no nested object, so the first brace outside a string ends it.
_RECEIPT = re.compile(r'"receipt"\s*:\s*(\{[^"{}\\]*(?:"[^"\\]*(?:\\.[^"\\]*)*"[^"{}\\]*)*\})')


def parse_page(body: bytes) -> Fields:
    """Parses a page, but keeps each receipt as its original text, which the strict parser and the caller need."""
    return Fields.of_success(_RECEIPT.sub(lambda found: '"receipt":' + json.dumps(found[1]), body.decode()).encode())


class PageReceipts:
    """Verifies the entries of one scan. A receipt that is missing, stale or lacks signatures is fetched separately.

    So is the receipt of an erasable value, because the value may be erased before the iterator reaches it.
    """

    def __init__(self, prover: Prover, wanted: Range) -> None:
        self._prover, self._wanted = prover, wanted
        self._before: dict[Ledger, Checkpoint | None] = {}
        self._cosigned = self._erasable = False

    def begin_page(self) -> dict[str, object]:
        """Returns the next page's query parameters, and records the checkpoints that its receipts must be as new as."""
        self._before = {ledger: ledger.floor() for ledger in self._prover.trust.holders(self._wanted.table)}
        kind = "cosigned" if self._cosigned or self._prover.trust.signatures > 1 else "true"
        return self._wanted.parameters() | {"keys_only": True, "_receipts": None if self._erasable else kind}

    def read_page(self, page: Fields) -> tuple[list[Listed], str | None]:
        def read(fields: Fields) -> Listed:
            text = fields.optional("receipt", str)
            return self._wanted.read_entry(fields), None if text is None else Served.read(text.encode())

        return list(map(read, page.objects("entries"))), page.optional("cursor", str)

    def confirm(self, shown: Entry, served: Served | None) -> Entry:
        if served and served.fields["salt"]:
            self._erasable = True
        elif served:
            ledger = self._prover.trust.holder(shown.table, shown.key)
            try:
                return self._prover.listed(ledger, shown, served, self._before[ledger])
            except SignatureError:
                self._cosigned = True
            except StaleCheckpointError:
                pass
        return self._prover.confirm(shown)
