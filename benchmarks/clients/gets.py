"""Prints the gets a second of the Python client: gets.py URL KEY ENTRIES SECONDS plain|verified."""

import random
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "clients/python/src"))

import blockdb


def rate(client: blockdb.Client, entries: int, seconds: float) -> float:
    """Gets random keys for some time."""
    begun = time.perf_counter()
    calls = 0
    while time.perf_counter() - begun < seconds:
        if client.get(f"key-{random.randrange(entries)}") is None:
            sys.exit("a key is missing")
        calls += 1
    return calls / (time.perf_counter() - begun)


url, key, count, duration, call = sys.argv[1:]
with blockdb.Client(url, keys=key if call == "verified" else None) as db:
    rate(db, int(count), float(duration) / 4)
    print(rate(db, int(count), float(duration)))
