"""The driver of the conformance kit for this client: a line of JSON for each task, and one for its outcome.

ConformanceTest in blockdb-cli runs it, and Driver.java there describes the fields.
"""

import json
import sys
import tempfile
import traceback
from collections.abc import Iterator
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import blockdb

Json = dict[str, Any]


def moment(at: str | None) -> Any:
    if at is None:
        return None
    if "T" in at:
        return datetime.fromisoformat(at.replace("Z", "+00:00"))
    return [int(height) for height in at.split(".")] if "." in at else int(at)


def row(entry: blockdb.Entry) -> Json:
    facts = (entry.sequence, entry.height, entry.ledger_id, entry.timestamp, entry.expires_at, entry.author)
    value = entry.text if entry.state == "present" else entry.state
    return {"key": entry.key.decode(), "value": value, "facts": " ".join(map(str, facts))}


def read(db: blockdb.Client, question: Json, unproved: set[str]) -> Iterator[Json]:
    key, table, at = question["key"], question["table"], moment(question.get("at"))
    if question["call"] == "get":
        try:
            entry = db.get(key, table=table, at=at)
        except blockdb.ErasedError:
            yield {"key": key, "value": "erased", "facts": ""}
            return
        if entry:
            unproved.update(entry.unproved)
            yield row(entry)
        return
    if question["call"] == "scan":
        entries = db.scan(table=table, prefix=key, at=at, page_size=3)
    else:
        entries = db.history(key, table=table, page_size=2)
    for entry in entries:
        unproved.update(entry.unproved)
        yield row(entry)
    unproved.update(entries.unproved)


def write(db: blockdb.Client, question: Json) -> Iterator[Json]:
    table, writes = question["table"], question["writes"]
    if question["call"] == "put":
        ttl = timedelta(seconds=writes[0]["seconds"]) or None
        commit = db.put(writes[0]["key"], writes[0]["value"], table=table, ttl=ttl, verified=True)
    elif question["call"] == "batch":
        operations = [
            blockdb.Put(each["key"], each["value"], table=table)
            if each["value"]
            else blockdb.Delete(each["key"], table=table)
            for each in writes
        ]
        commit = db.batch(operations, verified=True)
    else:
        with db.transaction(verified=True) as transaction:
            for each in writes:
                transaction.put(each["key"], each["value"], table=table)
        assert transaction.result
        commit = transaction.result
    for each, place in zip(writes, commit.places, strict=True):
        yield {"key": each["key"], "value": "", "facts": f"{place.sequence} {place.height}"}


def end_of(error: Exception, writes: bool) -> str:
    if isinstance(error, blockdb.VerificationError):
        return "ALARM"
    if writes and isinstance(error, blockdb.RefusedError | blockdb.UnreachableError):
        return "NOT_WRITTEN"
    return "ERROR" if isinstance(error, blockdb.Error) else "CRASH"


def run(task: Json, directory: Path) -> Json:
    for shard, note in enumerate(task["checkpoints"]):
        ledger = note.split("\n")[0].removeprefix("blockdb/")
        (directory / (f"seen.{ledger}" if shard else "seen")).write_text(note, encoding="utf-8")
    question = task["question"]
    rows: list[Json] = []
    unproved: set[str] = set()
    end, message = "ANSWER", ""
    with blockdb.Client(
        task["url"],
        keys="\n".join(task["keys"]),
        checkpoint_file=directory / "seen",
        proved=question["proved"],
        token=task.get("token"),
        timeout=120,
        retry_for=0,
    ) as db:
        try:
            rows.extend(write(db, question) if question["writes"] else read(db, question, unproved))
        except Exception as error:
            end = end_of(error, bool(question["writes"]))
            message = traceback.format_exc(-2) if end == "CRASH" else repr(error)
    notes = [file.read_text(encoding="utf-8") for file in directory.iterdir() if file.suffix != ".lock"]
    words = sorted(unproved & {"time", "complete"})
    return {"end": end, "rows": rows, "unproved": words, "checkpoints": notes, "message": message}


if __name__ == "__main__":
    for line in sys.stdin:
        with tempfile.TemporaryDirectory() as temporary:
            print(json.dumps(run(json.loads(line), Path(temporary))), flush=True)
