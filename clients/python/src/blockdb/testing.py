"""Fixtures for pytest, which discovers them automatically when this package is installed."""

import os
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from ._client import Client

_START_SECONDS = 120


@pytest.fixture
def blockdb_url() -> Iterator[str]:
    """Starts an empty server for one test, and yields its URL. Runs `blockdb-server` from BLOCKDB_HOME or the PATH."""
    home = os.environ.get("BLOCKDB_HOME")
    program = Path(home, "bin", "blockdb-server").absolute() if home else "blockdb-server"
    command = [str(program), "--port=0", "--stop-at-eof"]
    without_settings = {k: v for k, v in os.environ.items() if not re.match("BLOCKDB_(?!JAVA_|CDS)", k)}
    failure = "blockdb-server, from BLOCKDB_HOME or else the PATH, did not start: "
    with tempfile.TemporaryDirectory(prefix="blockdb") as directory, Path(directory, "log").open("wb") as log:
        try:
            server = subprocess.Popen(
                command, cwd=directory, env=without_settings, stdin=subprocess.PIPE, stdout=log, stderr=log
            )
        except OSError as error:
            raise RuntimeError(f"{failure}{error}") from None
        try:
            deadline = time.monotonic() + _START_SECONDS
            while True:
                ended = server.poll() is not None or time.monotonic() > deadline
                said = Path(directory, "log").read_text(encoding="utf-8", errors="replace")
                if ended:
                    raise RuntimeError(failure + said)
                if listening := re.search(r"listening on (127\.0\.0\.1:[0-9]+)\n", said):
                    break
                time.sleep(0.02)
            yield f"http://{listening[1]}"
        finally:
            server.kill()
            server.communicate()


@pytest.fixture
def blockdb_client(blockdb_url: str) -> Iterator[Client]:
    """Yields a `Client` for the server at `blockdb_url`, without public keys."""
    with Client(blockdb_url) as client:
        yield client
