"""Reads that are verified by state proofs, which also show that a result is complete and current.

See docs/internals/LEDGER.md, section State proofs.
"""

import heapq
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import timedelta

from . import _verifier as verifier
from ._ledger import Ledger, blocks_of
from ._listing import Paging, Range
from ._model import Entry, to_micros, to_time
from ._moment import Asked, Moment
from ._proofs import proving
from ._prover import Prover, without_value
from ._tail import Tail, TailedPage, parameter, read_page
from ._trust import Trust
from ._verifier import Revision, StateAnswer, StatePage
from ._warnings import begin_checked_state, note_if_expired
from ._wire import Request, about_key
from .errors import UnprovedError

PAGE_SIZE_MAX = 1000
TAILS_MAX = 64


@dataclass
class _Present:
    """The last read of a table's current state, cached for gets with `max_age`.

    It holds the read's start (`time.monotonic`), the block count that it saw, and whether a call is refreshing it.
    """

    begun: float
    blocks: int
    renewed: bool = False


class ProvedReads:
    """Performs reads with state proofs for one client.

    A read of the current state includes the client's own writes, and all blocks of its remembered checkpoints.
    """

    def __init__(self, trust: Trust, fast_get: bool = False) -> None:
        self._trust = trust
        self._fast_get = fast_get  # Whether a get accepts a tail instead of waiting for a new state root.
        self._lock = threading.Lock()
        # The ids of this client's transactions whose blocks in other shards are not yet known.
        self._transactions: set[str] = set()
        self._presents: dict[tuple[str, str], _Present] = {}  # By table name and ledger id.
        self._tails: dict[tuple[str, str], Tail] = {}  # The latest verified tails, by table name and ledger id.

    def wrote(self, transaction_id: str) -> None:
        with self._lock:
            self._transactions.add(transaction_id)

    def locate_transactions(self) -> None:
        with self._lock:
            transactions = list(self._transactions)
        for transaction in transactions:
            if len(self._trust.ledgers()) > 1:
                # Verifying the bundle advances the remembered checkpoints past all its parts.
                Prover(self._trust).bundle(transaction)
            with self._lock:
                self._transactions.discard(transaction)

    def get_within(self, prover: Prover, table: str, key: bytes, asked: Asked, age: timedelta) -> Entry | None:
        """Gets a key from a state that is at most `age` old.

        Occasionally, a call reads the current state. The other calls accept any state that is at least as new as that
        one, and so need not wait for a new signature.
        """
        begun, seconds, ledger = time.monotonic(), age.total_seconds(), self._trust.holder(table, key).id
        known = self._presents.get((table, ledger))
        if known:
            # After half of `age`, one call refreshes the cached state, while the others continue to use it.
            if begun - known.begun < (seconds if known.renewed else seconds / 2):
                return self.get(prover, table, key, asked, known.blocks)
            known.renewed = True
        entry = self.get(prover, table, key, asked)
        self._presents[table, ledger] = _Present(begun, prover.verdict.heights[ledger] + 1)
        return entry

    def get(
        self,
        prover: Prover,
        table: str,
        key: bytes,
        asked: Asked,
        at_least: int | None = None,
        *,
        paging: Paging | None = None,
    ) -> Entry | None:
        """Gets a key with a state proof. With `at_least`, any state that has at least that many blocks is accepted."""
        question = _question(table, "key", key)
        question.at_least = [at_least] if at_least else []
        query: dict[str, object] = {"at_least": at_least}
        found = list(self._read(prover, question, asked, "key", query, takes_tail=self._fast_get, paging=paging))
        if found and found[0].state == "withheld":
            raise without_value(found[0])
        return found[0] if found else None

    def newest(self, prover: Prover, table: str, key: bytes, asked: Asked) -> Entry | None:
        """Returns a key's newest revision, even if it is a deletion or has expired. None if the key never existed."""
        found = list(self._read(prover, _question(table, "key", key), asked, "key", {}, True))
        return found[0] if found else None

    def history(self, prover: Prover, table: str, key: bytes, asked: Asked, page_size: int | None) -> Iterator[Entry]:
        return self._read(prover, _question(table, "history", key), asked, "history", _limit(page_size))

    def scan(
        self,
        prover: Prover,
        wanted: Range,
        asked: Asked,
        page_size: int | None,
        *,
        with_absent: bool = False,
        paging: Paging | None = None,
    ) -> Iterator[Entry]:
        if wanted.prefix is None:
            question = _question(wanted.table, "range", wanted.start or b"", wanted.stop)
        elif wanted.start is None and wanted.stop is None:
            question = _question(wanted.table, "prefix", wanted.prefix)
        else:
            raise ValueError("pass prefix, or start and stop, not both")
        query = wanted.parameters() | _limit(page_size)
        return self._read(prover, question, asked, "scan", query, with_absent, paging=paging)

    def _read(
        self,
        prover: Prover,
        question: verifier.Question,
        asked: Asked,
        route: str,
        query: dict[str, object],
        with_absent: bool = False,
        takes_tail: bool = False,
        paging: Paging | None = None,
    ) -> Iterator[Entry]:
        trust, now = self._trust, to_micros(asked.expiry_time())
        ledgers = [trust.holder(question.table, question.key)] if question.of_one_key else trust.ledgers()
        if not asked.heights and not question.at_least:
            self.locate_transactions()
        moment = Moment(prover, question.table, asked, ledgers, proved=True)
        if paging:
            key = question.key if question.of_one_key else None
            begin_checked_state(paging, trust.transport, question.table, key, asked)
        if moment.heights:
            question.at = [moment.heights[ledger.id] + 1 for ledger in ledgers]
        elif not question.at_least:
            # Enforce at_least only in the client. Sending it would allow the server to omit newer writes of other
            # clients.
            question.at_least = [blocks_of(ledger.floor()) for ledger in ledgers]
        late = dict(_late(prover, each) for each in moment.late if question.covers(each.entry))
        answer = StateAnswer(question, trust.keyring())
        query = {"table": question.table, "encoding": "base64", **query}
        if question.of_one_key:
            keyed = about_key(route, question.table, question.key)
            route, query = keyed.route, {**keyed.query, **query}

        def entries(index: int, ledger: Ledger) -> Iterator[tuple[Revision, Ledger, str]]:
            waiting = sorted((each for each in late if late[each][0] is ledger), key=verifier.position_of)
            at, cursor = question.at[index] if question.at else None, None
            while True:
                request = Request(f"state/{route}", {**query, "at": at, "cursor": cursor, "ledger": ledger.id})
                fetch = self._page_with_tail if takes_tail and not at else _page
                page = fetch(prover, ledger, request, answer, 0 if at else question.at_least[index])
                evidence = page.evidence if isinstance(page, TailedPage) else page.text
                due = [each for each in waiting if page.next is None or each.position < page.next]
                del waiting[: len(due)]
                for revision in verifier.with_late(page.revisions, due, question):
                    yield revision, *late.get(revision, (ledger, evidence))
                if page.next is None:
                    return
                at, cursor = page.at, page.next

        shards = [entries(*each) for each in enumerate(ledgers)]
        for revision, ledger, proof in heapq.merge(*shards, key=lambda found: found[0].position):
            if with_absent or question.kind == "history" or revision.exists_at(now):
                yield prover.explained(_to_entry(revision, ledger.id, proof), revision.entry)
            elif paging:
                note_if_expired(paging, _to_entry(revision, ledger.id, proof), asked)
        with proving("the proof of state", "\n".join(page.text for page in answer.last.values())):
            answer.finish()

    def _page_with_tail(
        self, prover: Prover, ledger: Ledger, request: Request, answer: StateAnswer, floor: int
    ) -> StatePage:
        """Fetches the state proof of one key's current value, and adds it to `answer`.

        The proof may come with a tail (the entries since the table's last state root), so that the server need not wait
        for a new root.
        """
        name = answer.question.table, ledger.id
        known = self._tails.get(name)
        request = Request(request.route, {**request.query, "_tail": parameter(known)})
        try:
            page = _page(prover, ledger, request, answer, floor, lambda text: read_page(text, known))
        except UnprovedError:
            if self._tails.pop(name, None):
                ledger.newest()  # If the history was rewritten, this raises a more precise error.
            raise
        if isinstance(page, TailedPage):
            with self._lock:
                if len(self._tails) > TAILS_MAX:
                    self._tails.clear()
                if page.at >= self._tails.get(name, page.tail).signed.tree_size:
                    self._tails[name] = page.tail
        return page


def _late(prover: Prover, late: verifier.Placed) -> tuple[Revision, tuple[Ledger, str]]:
    """Fetches the receipt of an entry that its shard applied after the snapshot, although it committed within it.

    Returns the entry's revision, paired with its ledger and its receipt's text.
    """
    receipt = prover.receipt(late.entry.table, late.entry.key, late.sequence)
    if receipt is None:
        raise UnprovedError(f"the server has no receipt for entry {late.sequence} of a transaction")
    with proving("the moment", receipt.text):
        return verifier.late_revision(late, receipt), (prover.trust.ledger(late.header.ledger_id), receipt.text)


def _checkpoints(page: StatePage) -> list[verifier.Checkpoint]:
    """Returns the checkpoints that a page's proof relies on, oldest first."""
    return [page.checkpoint, page.count] if isinstance(page, TailedPage) else [page.checkpoint]


def _page(
    prover: Prover,
    ledger: Ledger,
    request: Request,
    answer: StateAnswer,
    floor: int,
    read: Callable[[str], StatePage] = StatePage,
) -> StatePage:
    """Fetches and verifies the next page of a ledger's state proof, and adds it to `answer`.

    If the page's checkpoint has fewer than `floor` blocks, the page is fetched once more.
    """
    trust = prover.trust

    def fetch(cosigned: bool) -> StatePage:
        signed = Request(request.route, {**request.query, "cosigned": cosigned})
        page = trust.transport.send(signed, lambda body: read(body.decode()))
        for checkpoint in _checkpoints(page):
            ledger.check_signed(checkpoint, page.text)
        return page

    page = trust.cosigned_if_needed(fetch)
    if _checkpoints(page)[-1].tree_size < floor:
        ledger.newest()  # Make a lagging replica catch up, or raise if the server has lost blocks.
        page = trust.cosigned_if_needed(fetch)
    with proving("the proof of state", page.text):
        answer.add(page)
        verifier.require(
            (page.shard, page.shards) == (ledger.shard, len(trust.ledgers())),
            f"ledger {ledger.id} answers as shard {page.shard} of {page.shards}, which the layout does not say",
        )
    if isinstance(page, TailedPage):
        ledger.offered.extend(growth for growth in page.growths if growth not in ledger.offered.copy())
    # `answer.add` has already checked freshness, so here an older checkpoint of the same history is acceptable.
    prover.accept(ledger, _checkpoints(page)[-1])
    prover.rests_on(ledger, page.checkpoint)
    prover.verdict.heights[ledger.id] = page.at - 1
    return page


def unprovable(what: str, instead: str) -> ValueError:
    return ValueError(f"the client has proved=True, and no proof of state covers {what}: {instead}")


def _question(table: str, kind: str, key: bytes, end: bytes | None = None) -> verifier.Question:
    try:
        return verifier.Question(table, kind, key, end)
    except verifier.Refused as refused:
        raise ValueError(str(refused)) from None


def _limit(page_size: int | None) -> dict[str, object]:
    return {"limit": PAGE_SIZE_MAX if page_size is None else min(page_size, PAGE_SIZE_MAX)}


def _to_entry(revision: Revision, ledger: str, proof: str) -> Entry:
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
        receipt=proof,
    )
