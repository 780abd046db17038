"""Resolves a read's `at` to a verified block height in each ledger.

See docs/internals/LEDGER.md, section Point in time.
"""

import json
from dataclasses import dataclass, replace
from datetime import date, datetime, timedelta, timezone
from functools import cached_property

from . import _verifier as verifier
from ._ledger import Ledger, blocks_of
from ._model import At, Entry, now, to_micros, to_time
from ._proofs import ledger_id, proving
from ._prover import Prover
from ._verifier import Checkpoint, require
from ._wire import Fields, Request, lacks_route, refusal
from .errors import RefusedError, UnprovedError

# With shards, the snapshot for a time may omit blocks that were written up to this long before that time.
SHARD_SLACK = timedelta(seconds=2)

_Header = tuple[verifier.Header, list[bytes]]  # A block header and its inclusion proof.
_Times = tuple[datetime | None, datetime | None]


@dataclass(frozen=True)
class Asked:
    """The point in time that a read requests: block heights, a time in UTC, or neither for the present."""

    heights: tuple[int, ...] = ()
    time: datetime | None = None
    since_expired: bool = False

    @staticmethod
    def of(at: At | None, since_expired: bool = False) -> "Asked":
        if since_expired:
            return replace(Asked.of(at), since_expired=True)
        if isinstance(at, datetime):
            return Asked(time=at.astimezone(timezone.utc))
        if at is None or at == now().date():
            return Asked()
        if isinstance(at, date):
            return Asked(time=datetime.combine(at, datetime.max.time(), timezone.utc))
        if isinstance(at, str):
            return Asked.of(_parsed(at))
        heights = (at,) if isinstance(at, int) else tuple(at)
        if not all(isinstance(height, int) and 0 <= height < verifier.NUMBER_MAX for height in heights):
            raise ValueError(f"at must be a height, one height for each shard, a datetime or a date, not {at!r}")
        return Asked(heights)

    @property
    def parameter(self) -> str | None:
        """The point in time as the value of the HTTP parameter `at`. None for the present."""
        return self.time.isoformat() if self.time else ".".join(map(str, self.heights)) or None

    @property
    def query(self) -> dict[str, object]:
        """The query parameters that select this point in time in a read request."""
        return {"at": self.parameter, "since_expired": self.since_expired}

    def expiry_time(self) -> datetime:
        """Returns the time against which a verified read checks expiry: `time` with `since_expired`, otherwise now."""
        if self.since_expired and self.heights:
            raise ValueError("a verified read with since_expired needs a time or a date as at, not a height")
        return self.time if self.since_expired and self.time else now()


def _parsed(text: str) -> At:
    """Parses a point in time in the server's syntax: heights separated by dots, an ISO 8601 time, or a date."""
    if "-" not in text:
        return [int(height) for height in text.split(".")]
    return datetime.fromisoformat(text.replace("Z", "+00:00")) if "T" in text else date.fromisoformat(text)


@dataclass(frozen=True)
class _Shown:
    """The server's unverified claim about one ledger's last block at a point in time.

    `block` and `next` are receipts as JSON, or None. They serve to prove the headers of that block and of the next.
    """

    height: int
    checkpoint: Checkpoint
    block: str | None
    next: str | None

    @staticmethod
    def read(fields: Fields) -> "_Shown":
        receipts = (fields.optional(name, dict) for name in ("block", "next"))
        block, following = (None if each is None else json.dumps(each, default=float) for each in receipts)
        return _Shown(fields.required("height", int), Checkpoint(fields.required("checkpoint", str)), block, following)

    def times(self, headers: list[_Header], keyring: verifier.Keyring) -> _Times:
        """Returns the verified timestamps of the block and of the next, from their receipts or else from `headers`.

        A timestamp is None if the server has supplied neither.
        """
        size, ledger = self.checkpoint.tree_size, ledger_id(self.checkpoint.origin)

        def time_of(text: str | None, height: int) -> datetime | None:
            if text:
                receipt = verifier.Receipt(text, keyring)
                require(receipt.checkpoint.note == self.checkpoint.note, "a block has another checkpoint")
                require(receipt.header.height == height, f"it shows block {receipt.header.height} in place of {height}")
                return to_time(receipt.header.timestamp)
            for header, path in headers:
                if (header.ledger_id, header.height) == (ledger, height):
                    holds = verifier.inclusion_holds(header.hash, height, size, path, self.checkpoint.root)
                    require(holds, f"the header of block {height} is not in its checkpoint")
                    return to_time(header.timestamp)
            return None

        return time_of(self.block, self.height), time_of(self.next, self.height + 1)


def _read_header(fields: Fields) -> _Header:
    header = verifier.Header(verifier.canonical_base64(fields.required("header", str), "header"))
    return header, verifier.hashes({"block_path": fields.required("block_path", list)}, "block_path")


def leave_time_open(prover: Prover, proved: bool, word: str = "time") -> None:
    """Records in the verdict that a block's time is unproved, or raises an `UnprovedError` if `proved` is set."""
    if proved:
        raise UnprovedError("the server does not show the headers that prove the time of a block: upgrade the server")
    prover.verdict.unproved.add(word)


class Moment:
    """The snapshot that a verified read uses, proved to exist and checked against the requested point in time."""

    def __init__(self, prover: Prover, table: str, asked: Asked, used: list[Ledger], *, proved: bool = False) -> None:
        """Resolves `asked` to block heights, querying the server if necessary.

        `used` are the ledgers that the read accesses. With `proved`, a requested time must be proved, and a read of the
        present from several ledgers is pinned to heights too.
        """
        self.heights: dict[str, int] = {}
        """The snapshot's heights by ledger id, in shard order. Empty if the read is not pinned to heights."""
        self._times: list[datetime | None] = []  # The time of each ledger's last block, once fetched.
        self._proved = proved
        self._prover = prover
        self._table = table
        self._asked = asked
        self._used = used
        self._all = prover.trust.ledgers()
        # The ids of transactions with late writes. None if the server is too old to list them.
        self._late_ids: list[str] | None = []
        if len(asked.heights) == len(used) == 1:
            self._check_exists(used, asked.heights)
        elif asked.heights and len(asked.heights) != len(self._all):
            raise ValueError(f"at needs one height for each shard: {len(self._all)}, not {len(asked.heights)}")
        elif asked.parameter or (proved and len(used) > 1):
            self._ask()
        if len(used) > 1:
            prover.verdict.unproved.add("transactions")
        prover.verdict.heights.update({each.id: self.heights[each.id] for each in used if self.heights})

    @property
    def parameter(self) -> str | None:
        """The heights as the parameter `at` of a read without proofs. A system table needs only the first ledger's."""
        heights = tuple(self.heights.values())
        return Asked(heights[:1] if self._table.startswith("_") else heights).parameter

    @property
    def query(self) -> dict[str, object]:
        """The query parameters that select this snapshot in a read without proofs."""
        as_it_was = self._asked.since_expired and self.heights
        return self._asked.query | {"at": self.dated(self._asked.expiry_time()) if as_it_was else self.parameter}

    def dated(self, time: datetime) -> str:
        """Returns `HEIGHTS@MICROS`: the heights, with the time against which the server should check expiry."""
        return f"{self.parameter}@{max(0, to_micros(time))}"

    def with_heights(self) -> "Moment":
        """Pins a read of the present to the latest heights, if it has none yet. Returns this object."""
        if not self.heights:
            self._ask()
            if not self.heights:
                raise UnprovedError("the server cannot name its newest block: upgrade the server")
            self._prover.verdict.heights.update(self.heights)
        return self

    def timestamp(self) -> datetime | None:
        """Returns the time of the snapshot's newest block, or None unless every ledger's header is proved."""
        if not self._times and len(self._all) == 1:
            self._ask()
        shown = [time for time in self._times if time]
        return max(shown) if len(shown) == len(self._all) else None

    def includes(self, entry: Entry) -> bool:
        """Returns whether an entry, verified by its receipt, was written within this snapshot."""
        if entry.ledger_id is None or entry.height is None or entry.timestamp is None:
            return False
        if entry.height <= self.heights.get(entry.ledger_id, entry.height):
            return self._asked.time is None or entry.timestamp <= self._asked.time
        return any((late.header.ledger_id, late.sequence) == (entry.ledger_id, entry.sequence) for late in self.late)

    @cached_property
    def late(self) -> list[verifier.Placed]:
        """The late writes: those of transactions that committed within the snapshot, but that a shard applied later."""
        if self._late_ids is None:
            raise UnprovedError("this server cannot name the transactions that end after a cut: upgrade the server")
        entries = []
        for transaction in dict.fromkeys(self._late_ids):
            text, parts = self._prover.bundle(transaction)
            with proving("the moment", text):
                entries += verifier.late_entries(parts, self.heights)
        return entries

    def _check_exists(self, ledgers: list[Ledger], heights: tuple[int, ...]) -> None:
        for ledger, height in zip(ledgers, heights, strict=True):
            if blocks_of(ledger.remembered()) <= height:
                newest = ledger.newest(height + 1)
                if newest.tree_size <= height:
                    message = f"there is no block {height}: ledger {ledger.id} has {newest.tree_size} blocks"
                    raise refusal(404, Fields({"error": "NotFound", "reason": "NO_SUCH_MOMENT", "message": message}))
                self._prover.rests_on(ledger, newest)
            self.heights[ledger.id] = height

    def _ask(self) -> None:
        try:
            self._prover.trust.caught_up(self._all, self._prove)
        except RefusedError as error:
            # Check first whether the ledger has lost blocks, which is more serious than an invalid `at`.
            if error.reason == "NO_SUCH_MOMENT":
                self._prover.check_silent(self._used)
            if not lacks_route(error):
                raise
            if self._asked.parameter:
                self._ask_older_server()

    def _ask_older_server(self) -> None:
        """Resolves the snapshot on a server without `ledger/moment`. An unverified scan maps a time to heights."""

        def read(page: Fields) -> tuple[int, ...]:
            sharded = len(self._all) > 1
            named = Asked.of(page.required("cut", str) if sharded else page.required("height", int)).heights
            require(len(named) == len(self._all), "it names no block of each ledger")
            return named

        heights = self._asked.heights
        if self._asked.time:
            leave_time_open(self._prover, self._proved)
            query = {"table": self._table, "limit": 1, "keys_only": True, "at": self._asked.parameter}
            heights = self._prover.trust.transport.call(Request("scan", query), read)
        self._check_exists(self._all, heights)
        self._late_ids = None if len(self._all) > 1 else []

    def _prove(self, cosigned: bool) -> None:
        def read(body: bytes) -> tuple[str, list[_Shown], list[_Header], list[str]]:
            answer = Fields.of_success(body)
            late = answer.required("late", list)
            require(all(isinstance(each, str) and each.isascii() for each in late), "late is no list of ids")
            headers = answer.objects("headers") if answer.optional("headers", list) else []
            shown = list(map(_Shown.read, answer.objects("ledgers")))
            return body.decode(), shown, list(map(_read_header, headers)), late

        floors = [ledger.floor() for ledger in self._all]
        request = Request("ledger/moment", {"table": self._table, "at": self._asked.parameter, "cosigned": cosigned})
        text, shown, headers, late = self._prover.trust.transport.send(request, read)
        times: list[_Times] = []
        with proving("the moment", text):
            require(len(shown) == len(self._all), f"it has {len(shown)} ledgers, and the database {len(self._all)}")
            for ledger, one, floor in zip(self._all, shown, floors, strict=True):
                ledger.check_signed(one.checkpoint, text)
                ledger.check_not_older(one.checkpoint, floor)
                times.append(one.times(headers, self._prover.trust.keyring()))
                self._compare(ledger, one, times[-1], blocks_of(floor))
        for ledger, one in zip(self._all, shown, strict=True):
            self._prover.accept(ledger, one.checkpoint)
            self.heights[ledger.id] = one.height
        self._late_ids, self._times = late, [block for block, _ in times]
        if self._asked.time:
            self._describe_time([(shown[ledger.shard], times[ledger.shard]) for ledger in self._used])

    def _compare(self, ledger: Ledger, shown: _Shown, times: _Times, floor: int) -> None:
        asked, height = self._asked, shown.height
        require(height < shown.checkpoint.tree_size, f"block {height} is not within the checkpoint")
        if asked.time:
            slack = SHARD_SLACK if len(self._all) > 1 else timedelta(0)
            block, following = times  # Block times never decrease, so these two must bracket the requested time.
            require(not block or block <= asked.time or height == 0, f"block {height} is later than the time")
            require(not following or following + slack > asked.time, f"block {height + 1} is not later than the time")
        elif asked.heights:
            wanted = asked.heights[ledger.shard]
            require(height == wanted, f"it is about block {height}, not {wanted}")
        else:
            require(height + 1 >= floor, f"it is too old: it has {height + 1} blocks, and {floor} are needed")

    def _describe_time(self, used: list[tuple[_Shown, _Times]]) -> None:
        unproved = self._prover.verdict.unproved
        for shown, (block, following) in used:
            if block and shown.height + 1 == shown.checkpoint.tree_size:
                unproved.add("later-block")
            elif not (block and following):
                leave_time_open(self._prover, self._proved)
        if len(self._all) > 1:
            unproved.add("last-seconds")
