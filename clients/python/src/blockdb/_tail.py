"""Verifies a key's state proof together with its tail: the table's entries since the last state root.

See docs/internals/LEDGER.md, section The tail.
"""

import hashlib
import json
import re
from typing import Any, NamedTuple

from . import _verifier as verifier
from ._ledger import Growth
from ._verifier import Checkpoint, Keyring, Question, StatePage, require

ENTRIES_MAX = 256
FIELDS = ["version", "count", "root_path", "known_path", "receipts"]


class Tail(NamedTuple):
    """A verified list of all of a table's entries from block `start` to the end of the checkpoint `signed`.

    It contains no values, so a client may cache it.
    """

    signed: Checkpoint
    start: int
    entries: dict[int, tuple[bytes, int]]
    """Each entry's key and block height, by sequence number."""


def parameter(known: Tail | None) -> str:
    """Returns the value of the request parameter `_tail`, which lets the server omit the entries of the cached tail."""
    return f"{known.start}.{known.signed.tree_size}" if known else "0.0"


def read_page(text: str, known: Tail | None) -> StatePage:
    """Parses a state proof page that may have a tail. `known` is the cached tail that the request referred to."""
    fields = verifier.parse_json(text)
    return TailedPage(text, fields, known) if list(fields)[-1:] == ["tail"] else StatePage(text)


def _text(fields: dict[str, Any]) -> str:
    return json.dumps(fields, ensure_ascii=False, separators=(",", ":"))


class TailedPage(StatePage):
    """A state proof page with a tail. The constructor checks only the syntax; `check` verifies the proof."""

    def __init__(self, text: str, fields: dict[str, Any], known: Tail | None) -> None:
        tail = fields.pop("tail")
        super().__init__(_text(fields))
        self.evidence = self.text
        """The proof in a form that all verifiers accept: the key's receipt if the tail has one, otherwise the page."""
        self.text, self.known = text, known
        with verifier.reading():
            require(
                isinstance(tail, dict)
                and list(tail) == FIELDS
                and isinstance(tail["receipts"], list)
                and all(isinstance(receipt, dict) for receipt in tail["receipts"]),
                "fields of the tail are missing, unknown or out of order",
            )
            require(verifier.number(tail, "version") == 1, "the tail's version is unknown: this client may be too old")
            self.count = verifier.parse_checkpoint(tail["count"])
            size, self._receipts = self.count.tree_size, tail["receipts"]
            self.growths = [Growth(self.checkpoint.tree_size, size, verifier.hashes(tail, "root_path"))]
            """Consistency proofs to `count` from the root's checkpoint and, if used, from the cached tail."""
            if tail["known_path"] is not None:
                before = known.signed.tree_size if known else 0
                self.growths.append(Growth(before, size, verifier.hashes(tail, "known_path")))

    def check(self, question: Question, keyring: Keyring, previous: StatePage | None) -> None:
        super().check(Question(question.table, "key", question.key), keyring, previous)
        start, signers = self.at, keyring.of(self.checkpoint.note)
        self.count.verify(signers)
        counted = self._counted(question, start)
        require(
            self.growths[0].connects(self.checkpoint, self.count),
            "the count does not continue the checkpoint of the root",
        )
        entries, newest, last = self._known_entries(start), -1, -1
        for fields in self._receipts:
            require(
                fields.get("checkpoint") == self.count.note,
                "an entry of the tail has another checkpoint than the count",
            )
            entry, header, _, _ = verifier.verify_fields(fields, signers)
            sequence, height = fields["sequence"], header.height
            require(
                entry.table == question.table and height >= start,
                f"entry {sequence} is not among those that are counted",
            )
            require(sequence > last, f"entry {sequence} of the tail is doubled or out of order")
            entries[sequence], last = (entry.key, height), sequence
            if entry.key == question.key:
                position = question.low + height.to_bytes(8, "big") + sequence.to_bytes(8, "big")
                shown = {name: fields[name] for name in ("entry", "value", "salt")}
                self.revisions = [verifier.Revision(shown, position, entry.hash, entry.table)]
                newest, self.evidence = sequence, _text(fields)
        require(
            len(entries) == counted, f"the signers count {counted} entries since the root, the tail has {len(entries)}"
        )
        for sequence, (key, _) in entries.items():
            if key == question.key:
                require(sequence <= newest, f"the tail lacks the receipt of the key's newest entry, {sequence}")
        self.at, self.tail = self.count.tree_size, Tail(self.count, start, entries)

    def _counted(self, question: Question, start: int) -> int:
        """Checks the signed count's table and block range, and returns its number of entries from block `start` on."""
        table, size = hashlib.sha256(question.table.encode()).hexdigest(), self.count.tree_size
        line = re.fullmatch(f"count {table}" + f" {verifier.DECIMAL}" * 3 + "\n", self.count.text.split("\n", 3)[3])
        first, end, entries = map(
            int, verifier.present(line, f"the tail has no count of table '{question.table}'").groups()
        )
        require(
            (first, end) == (start, size),
            f"the count covers the blocks from {first} to before {end}, expected {start} to before {size}",
        )
        least = question.blocks(question.at_least, self.shard, self.shards, 0)
        require(
            least <= size,
            f"the proof is too old: it shows the state after {size} blocks, and the question needs {least}",
        )
        require(entries <= ENTRIES_MAX, f"a tail has at most {ENTRIES_MAX} entries, this one {entries}")
        return entries

    def _known_entries(self, start: int) -> dict[int, tuple[bytes, int]]:
        """Returns the cached tail's entries from block `start` on, if the new count is proved to extend that tail."""
        if len(self.growths) == 1:
            return {}
        unconnected = "the count does not continue the tail that was checked before"
        known = verifier.present(self.known, unconnected)
        require(self.growths[1].connects(known.signed, self.count), unconnected)
        return {sequence: place for sequence, place in known.entries.items() if place[1] >= start}
