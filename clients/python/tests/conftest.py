"""The servers start once, at the same time. Each test has tables of its own."""

import itertools
import json
import shutil
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

import pytest

import blockdb
from blockdb import _transport
from support import ADMIN, ENVIRONMENT, PROGRAMS, QUICK_START, Proxy, Server, make_certificates, wait_until

NUMBERS = itertools.count()


@pytest.fixture(scope="session")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("certificates")
    make_certificates(directory)
    return directory


@pytest.fixture(scope="session")
def servers(tmp_path_factory: pytest.TempPathFactory, certificates: Path) -> Iterator[dict[str, Server]]:
    home = tmp_path_factory.mktemp("servers")
    tls = ssl.create_default_context(cafile=certificates / "ca.pem")
    tls.load_cert_chain(certificates / "client.pem", certificates / "client.key")
    started = {name: Server(home / name, tls if name == "copy" else None) for name in ("main", "copy", "a", "b")}
    with ExitStack() as stack:
        for server in started.values():
            stack.callback(server.stop)
        for name, other in ("ab", "ba"):
            peer = f"{other}:127.0.0.1:{started[other].port}:{started[other].raft_port}"
            options = ("--cluster-id", name, "--raft-port", str(started[name].raft_port), "--peers", peer)
            calm = {"BLOCKDB_CLUSTER_ELECTION_TIMEOUT": "2000", "BLOCKDB_CLUSTER_HEARTBEAT_INTERVAL": "500"}
            started[name].start(*options, "--shards", "2", **calm)
        (home / "password").write_text(ADMIN[1], encoding="utf-8")
        subprocess.run(
            [PROGRAMS / "blockdb-cli", "-d", "main", "interactive"],
            input=b"auth add-principal ada --role admin\nauth set-password ada --password-file password\n",
            cwd=home,
            env={**ENVIRONMENT, "BLOCKDB_JAVA_OPTS": f"{QUICK_START} -XX:TieredStopAtLevel=4"},  # It hashes faster.
            check=True,
        )
        shutil.copytree(home / "main", home / "copy")
        started["main"].start()
        started["copy"].start(
            BLOCKDB_AUTH_ENABLED="true",
            BLOCKDB_TLS_CERTIFICATE=str(certificates / "server.pem"),
            BLOCKDB_TLS_KEY=str(certificates / "server.key"),
            BLOCKDB_TLS_CLIENT_CA=str(certificates / "ca.pem"),
            BLOCKDB_TLS_CLIENT_AUTH="required",
        )
        yield started


@pytest.fixture(scope="session")
def server(servers: dict[str, Server]) -> Server:
    wait_until(servers["main"].is_ready)
    return servers["main"]


@pytest.fixture(scope="session")
def copy(servers: dict[str, Server]) -> Server:
    """A copy of the directory of `server`, so it signs another history with the same key. It has TLS and principals."""
    wait_until(servers["copy"].is_ready)
    return servers["copy"]


@pytest.fixture(scope="session")
def cluster(servers: dict[str, Server]) -> tuple[Server, Server]:
    """Two members with two shards."""
    a, b = servers["a"], servers["b"]
    wait_until(lambda: a.is_ready() and b.is_ready())

    def both_sign() -> bool:
        # A new member signs from the next block on. A new table adds a block to every shard.
        a.ask("tables", {"name": f"start{next(NUMBERS)}"})
        return json.dumps(a.ask("ledger/checkpoints?cosigned=true")).count("\\u2014") == 4

    wait_until(both_sign)
    return a, b


@pytest.fixture(scope="session")
def keys(server: Server) -> str:
    return server.keys()


@pytest.fixture
def db(server: Server, keys: str) -> Iterator[blockdb.Client]:
    with blockdb.Client(server.url, keys=keys) as client:
        yield client


@pytest.fixture
def name() -> str:
    """A name for a key or a table that no other test uses."""
    return f"name{next(NUMBERS)}"


@pytest.fixture
def table(db: blockdb.Client) -> str:
    return db.create_table(f"table{next(NUMBERS)}", policy="versioned").name


@pytest.fixture
def proxy(server: Server) -> Iterator[Proxy]:
    proxy = Proxy(server)
    yield proxy
    proxy.stop()


@dataclass
class Clock:
    now: float = 0
    pauses: list[float] = field(default_factory=list)

    def monotonic(self) -> float:
        return self.now


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    """Only the pauses between attempts count as time, and they pass at once."""
    clock = Clock()

    class Skipping(threading.Event):
        def __init__(self, closed: threading.Event) -> None:
            self._closed = closed

        def wait(self, timeout: float | None = None) -> bool:
            assert timeout
            clock.pauses.append(timeout)
            clock.now += timeout
            return self._closed.is_set()

    begin = _transport.Backoff.__init__
    monkeypatch.setattr(_transport, "time", clock)
    monkeypatch.setattr(_transport.Backoff, "__init__", lambda self, wait, closed: begin(self, wait, Skipping(closed)))
    return clock


@pytest.fixture
def proxied(proxy: Proxy, keys: str, clock: Clock) -> Iterator[blockdb.Client]:
    """A client that verifies, behind the proxy. It makes five or six attempts."""
    with blockdb.Client(proxy.url, keys=keys, retry_for=1.4) as client:
        client.checkpoints()
        proxy.asked.clear()
        yield client
