"""The driver of the conformance kit for this client: a line of JSON for each task, and one for its outcome.

ConformanceTest in system-tests runs it, and Driver.java there describes the fields.
"""

import json
import sys
import tempfile
import traceback
from collections.abc import Iterator
from contextlib import ExitStack
from datetime import date, datetime, timedelta
from pathlib import Path
from typing import Any

import blockdb

Json = dict[str, Any]


def moment(at: str | None) -> Any:
    if at is None:
        return None
    if "T" in at:
        return datetime.fromisoformat(at.replace("Z", "+00:00"))
    if "-" in at:
        return date.fromisoformat(at)
    return [int(height) for height in at.split(".")] if "." in at else int(at)


def row(entry: blockdb.Entry) -> Json:
    facts = (entry.sequence, entry.height, entry.ledger_id, entry.timestamp, entry.expires_at, entry.author)
    value = entry.text if entry.state == "present" else entry.state
    return {"key": entry.key.decode(), "value": value, "facts": " ".join(map(str, facts))}


def read(db: blockdb.Client, question: Json, verdict: blockdb.Verdict) -> Iterator[Json]:
    call, key, table, at = question["call"], question["key"], question["table"], moment(question.get("at"))
    for each in question["writes"]:
        db.put(each["key"], each["value"], table=table)
    if question.get("via") == "transaction":
        with db.transaction() as tx:
            entries = [tx.get(key, table=table)] if call == "get" else tx.scan(table=table, prefix=key)
            yield from (row(entry) for entry in entries if entry)
    elif question.get("via") == "find":
        yield from map(row, db.find("amount >= 600", table=table, verdict=verdict))
    elif call == "scan":
        yield from map(row, db.scan(table=table, prefix=key, at=at, page_size=3, verdict=verdict))
    elif call == "diff":
        for change in db.diff(at, table=table, prefix=key, kinds=["added", "changed", "deleted"], verdict=verdict):
            value = row(change.after)["value"] if change.after else change.kind
            yield {"key": change.key.decode(), "value": value, "facts": str((change.base_sequence, change.events))}
    elif call == "history":
        yield from map(row, db.history(key, table=table, page_size=2, verdict=verdict))
    else:
        try:
            if entry := db.get(key, table=table, at=at, verdict=verdict):
                yield row(entry)
        except blockdb.ErasedError:
            yield {"key": key, "value": "erased", "facts": ""}


def write(db: blockdb.Client, question: Json, verdict: blockdb.Verdict) -> Iterator[Json]:
    table, writes = question["table"], question["writes"]
    if question["call"] == "put":
        ttl = timedelta(seconds=writes[0]["seconds"]) or None
        commit = db.put(writes[0]["key"], writes[0]["value"], table=table, ttl=ttl, verdict=verdict)
    elif question["call"] == "batch":
        operations = [
            blockdb.Put(each["key"], each["value"], table=table)
            if each["value"]
            else blockdb.Delete(each["key"], table=table)
            for each in writes
        ]
        commit = db.batch(operations, verdict=verdict)
    else:
        with db.transaction(verdict=verdict) as transaction:
            for each in writes:
                if each["value"]:
                    transaction.put(each["key"], each["value"], table=table)
                else:
                    transaction.delete(each["key"], table=table)
        assert transaction.result
        commit = transaction.result
    for place in commit.places:
        yield {"key": place.key.decode(), "value": "", "facts": f"{place.sequence} {place.height}"}


def end_of(error: Exception, writes: bool) -> str:
    if isinstance(error, blockdb.VerificationError):
        return "ALARM"
    if writes and isinstance(error, blockdb.RefusedError | blockdb.UnreachableError):
        return "NOT_WRITTEN"
    return "ERROR" if isinstance(error, blockdb.Error) else "CRASH"


def connect(task: Json, directory: Path) -> blockdb.Client:
    for file in directory.iterdir():
        file.unlink()
    for shard, note in enumerate(task["checkpoints"]):
        ledger = note.split("\n")[0].removeprefix("blockdb/")
        (directory / (f"seen.{ledger}" if shard else "seen")).write_text(note, encoding="utf-8")
    return blockdb.Client(
        task["url"],
        keys="\n".join(task["keys"]),
        checkpoint_file=directory / "seen",
        proved=task["question"]["proved"],
        fast_get=task["question"]["proved"],  # It accepts answers with and without a tail, so lies reach both checks.
        token=task.get("token"),
        timeout=120,
        retry_for=0,
    )


def run(db: blockdb.Client, question: Json) -> Json:
    rows: list[Json] = []
    verdict = blockdb.Verdict()
    end, message = "ANSWER", ""
    writes = question["call"] in ("put", "batch", "transaction")
    try:
        rows.extend((write if writes else read)(db, question, verdict))
    except Exception as error:
        end = end_of(error, writes)
        message = traceback.format_exc(-2) if end == "CRASH" else repr(error)
    return {"end": end, "rows": rows, "unproved": sorted(verdict.unproved), "message": message}


def serve(directory: Path) -> None:
    with ExitStack() as client:
        for task in map(json.loads, sys.stdin):
            if not task["again"]:
                client.close()
                db = client.enter_context(connect(task, directory))
            outcome = run(db, task["question"])
            notes = [file.read_text(encoding="utf-8") for file in directory.iterdir() if file.suffix != ".lock"]
            print(json.dumps({**outcome, "checkpoints": notes}), flush=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        serve(Path(temporary))
