"""Does every kind of read for HistoricalReadsTest, and prints a line with the warnings of each.

Arguments: URL PUBLIC_KEYS_TEXT AT SINCE_EXPIRED. An empty AT is the present.
"""

import sys
from collections.abc import Iterator
from typing import Any

import blockdb

TABLE = "sessions"


def reads(db: blockdb.Client, mode: str, state: dict[str, Any]) -> Iterator[tuple[str, str, object]]:
    """The kind, the name and the result of one read after the other."""
    yield "LACKING", "get short", db.get("short", **state)
    yield "WHOLE", "get lasting", db.get("lasting", **state)
    yield "LACKING", "scan", list(db.scan(page_size=1, **state))
    yield "WHOLE", "scan of a prefix", list(db.scan(prefix="last", **state))
    yield "CHANGES", "history of short", list(db.history("short", table=TABLE))
    yield "CHANGES", "history of never", list(db.history("never", table=TABLE))
    yield "CHANGES", "diff", list(db.diff(table=TABLE))
    if mode != "proved":
        yield "LACKING", "page of a scan", db.scan(**state).page()
        yield "LACKING", "find", list(db.find("n = 1", **state))
    if mode == "plain":
        yield "LACKING", "count", db.count(**state)
        yield "LACKING", "count of a search", db.count("n = 1", **state)
        yield "LACKING", "groups", list(db.groups(sum="n", **state))
        yield "CHANGES", "totals of a diff", db.diff_totals(table=TABLE)
        yield "CHANGES", "activity", list(db.activity())


def main(url: str, keys: str, at: str, since_expired: str) -> None:
    state = {"table": TABLE, "at": at or None, "since_expired": since_expired == "true"}
    said: list[str] = []
    for mode, trusted in (("plain", None), ("verified", keys), ("proved", keys)):
        with blockdb.Client(url, keys=trusted, proved=mode == "proved", on_warning=said.append) as db:
            for kind, name, _ in reads(db, mode, state):
                print(kind, f"{mode} {name}", " ".join(said), sep="\t")
                said.clear()


if __name__ == "__main__":
    main(*sys.argv[1:])
