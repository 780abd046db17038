"""Reads of proved tables, which also prove that nothing is missing (docs/LEDGER.md, section Proofs of state)."""

import heapq
import threading
import time
from collections.abc import Iterator, Sequence
from datetime import datetime

from . import _verifier as verifier
from ._listing import Range
from ._model import Commit, Entry, to_time
from ._proofs import proving
from ._trust import Trust
from ._wire import escaped

Moment = int | Sequence[int] | datetime | None
PAGE_SIZE_MAX = 1000


class ProvedReads:
    """Each answer about the present has the client's own writes, and all blocks of its remembered checkpoints."""

    def __init__(self, trust: Trust) -> None:
        self._trust = trust
        self._lock = threading.Lock()
        self._written: dict[str, int] = {}  # The blocks of each ledger after the client's newest write.
        self._transactions: set[str] = set()  # Their blocks in other shards are not known yet.

    def wrote(self, commit: Commit) -> None:
        with self._lock:
            self._written[commit.ledger_id] = max(self._written.get(commit.ledger_id, 0), commit.height + 1)
            if commit.transaction_id:
                self._transactions.add(commit.transaction_id)

    def _blocks_seen(self, ledgers: list[str]) -> list[int]:
        with self._lock:
            transactions = list(self._transactions)
        for transaction in transactions:
            if len(self._trust.ledgers()) > 1:
                self._trust.bundle(transaction)  # Now the remembered checkpoints have all its parts.
            with self._lock:
                self._transactions.discard(transaction)
        return [max(self._written.get(ledger, 0), self._trust.remembered_blocks(ledger)) for ledger in ledgers]

    def get(self, table: str, key: bytes, at: Moment) -> Entry | None:
        found = list(self._read(_question(table, "key", key, None, at), f"key/{escaped(key)}", {}))
        return found[0] if found else None

    def history(self, table: str, key: bytes, page_size: int | None) -> Iterator[Entry]:
        return self._read(_question(table, "history", key, None, None), f"history/{escaped(key)}", _limit(page_size))

    def scan(self, wanted: Range, at: Moment, page_size: int | None) -> Iterator[Entry]:
        if wanted.prefix is None:
            question = _question(wanted.table, "range", wanted.start or b"", wanted.stop, at)
        elif wanted.start is None and wanted.stop is None:
            question = _question(wanted.table, "prefix", wanted.prefix, None, at)
        else:
            raise ValueError("pass prefix, or start and stop, not both")
        return self._read(question, "scan", wanted.parameters() | _limit(page_size))

    def _read(self, question: verifier.Question, route: str, query: dict[str, object]) -> Iterator[Entry]:
        trust, now = self._trust, time.time_ns() // 1000
        ledgers = [trust.ledger_of(question.table, question.key)] if question.of_one_key else trust.ledgers()
        if not question.at:
            question.at_least = self._blocks_seen(ledgers)
        elif len(question.at) != len(ledgers):
            raise ValueError(
                f"at needs one height for each ledger that answers: {len(ledgers)}, not {len(question.at)}"
            )
        answer = verifier.StateAnswer(question, trust.keyring())
        # The server is not told at_least. That would allow it to leave out the newer writes of other clients.
        query = {"table": question.table, "encoding": "base64", **query}

        def revisions(ledger: str, at: int | None) -> Iterator[tuple[bytes, Entry]]:
            cursor = None
            while True:
                page = trust.state_page(ledger, f"state/{route}", {**query, "at": at, "cursor": cursor}, answer)
                for revision in page.revisions:
                    if question.kind == "history" or revision.exists_at(now):
                        yield revision.position, _to_entry(revision, ledger, page.text)
                if page.next is None:
                    return
                at, cursor = page.at, page.next

        shards = [revisions(ledger, question.at[i] if question.at else None) for i, ledger in enumerate(ledgers)]
        for _, entry in heapq.merge(*shards, key=lambda found: found[0]):
            yield entry
        with proving("the proof of state", "\n".join(page.text for page in answer.last.values())):
            answer.finish()


def unprovable(what: str, instead: str) -> ValueError:
    return ValueError(f"the client has proved=True, and no proof of state covers {what}: {instead}")


def _question(table: str, kind: str, key: bytes, end: bytes | None, at: Moment) -> verifier.Question:
    if isinstance(at, datetime):
        raise unprovable("a time", "pass the height of a block as at")
    heights = [] if at is None else [at] if isinstance(at, int) else at
    try:
        return verifier.Question(table, kind, key, end, [height + 1 for height in heights])
    except verifier.Refused as refused:
        raise ValueError(str(refused)) from None


def _limit(page_size: int | None) -> dict[str, object]:
    return {"limit": PAGE_SIZE_MAX if page_size is None else min(page_size, PAGE_SIZE_MAX)}


def _to_entry(revision: verifier.Revision, ledger: str, page: str) -> Entry:
    entry = revision.entry
    return Entry(
        table=entry.table,
        key=entry.key,
        value=revision.value,
        deleted=entry.kind == 2,
        sequence=revision.sequence,
        ledger_id=ledger,
        height=revision.height,
        expires_at=to_time(entry.expires_at or None),
        author=entry.author or None,
        receipt=page,
    )
