"""Real servers, a proxy that lies, and a signer that forges ledgers."""

import base64
import datetime
import hashlib
import http.client
import json
import os
import socket
import ssl
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

import blockdb

ROOT = Path(__file__).resolve().parents[3]
PROGRAMS = Path(os.environ.get("BLOCKDB_HOME", ROOT / "target/blockdb")) / "bin"
QUICK_START = "-Xmx400m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
ENVIRONMENT = {
    **{name: value for name, value in os.environ.items() if not name.startswith("BLOCKDB_")},
    "BLOCKDB_JAVA_OPTS": f"{QUICK_START} -XX:TieredStopAtLevel=1",
    "BLOCKDB_CDS": "use",
}
ADMIN = ("ada", "correct hörse: battery")


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def found(entry: blockdb.Entry | None) -> blockdb.Entry:
    assert entry is not None
    return entry


def wait_until(condition: Callable[[], object]) -> None:
    while not condition():
        time.sleep(0.05)


def reserve_port() -> socket.socket:
    """While it is open, a server can bind the port, nobody gets it by chance, and connections to it are refused."""
    reserved = socket.socket()
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    return reserved


def make_certificates(directory: Path) -> None:
    """Writes ca.pem, and certificates of that authority with their keys for `server` and `client`."""
    authority = ec.generate_private_key(ec.SECP256R1())
    now, day = datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(days=1)
    for name in ("ca", "server", "client"):
        key = authority if name == "ca" else ec.generate_private_key(ec.SECP256R1())
        issuer, subject = (x509.Name.from_rfc4514_string(f"CN={each}") for each in ("ca", name))
        certificate = (
            x509.CertificateBuilder(
                issuer, subject, key.public_key(), x509.random_serial_number(), now - day, now + day
            )
            .add_extension(x509.BasicConstraints(name == "ca", None), True)
            .add_extension(x509.KeyUsage(True, False, False, False, False, name == "ca", False, False, False), True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False)
            .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(authority.public_key()), False)
            .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), False)
            .sign(authority, hashes.SHA256())
        )
        pem = serialization.Encoding.PEM
        (directory / f"{name}.pem").write_bytes(certificate.public_bytes(pem))
        private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        (directory / f"{name}.key").write_bytes(private)


class Server:
    """A process of blockdb-server. With `tls` it also asks for a password."""

    def __init__(self, directory: Path, tls: ssl.SSLContext | None = None) -> None:
        self.directory = directory
        self.tls = tls
        self._reserved = [reserve_port(), reserve_port()]
        self.port, self.raft_port = (reserved.getsockname()[1] for reserved in self._reserved)
        self.url = f"https://localhost:{self.port}" if tls else f"http://127.0.0.1:{self.port}"
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, *options: str, **settings: str) -> None:
        command = [str(PROGRAMS / "blockdb-server"), "-d", str(self.directory), "--port", str(self.port), *options]
        with open(f"{self.directory}.log", "wb") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log, env={**ENVIRONMENT, **settings})

    def is_ready(self) -> bool:
        assert self._process
        assert self._process.poll() is None, Path(f"{self.directory}.log").read_text()
        with suppress(OSError):
            return self.send(Asked("GET", "/health/ready")).status == 200
        return False

    def stop(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
        for reserved in self._reserved:
            reserved.close()

    def connect(self) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection("localhost", self.port, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.port)

    def send(self, asked: "Asked") -> "Reply":
        with closing(self.connect()) as connection:
            connection.request(asked.method, asked.path, asked.body or None, asked.headers)
            response = connection.getresponse()
            return Reply(response.status, response.read(), response.headers.get_content_type())

    def ask(self, path: str, body: object = None) -> Any:
        """Calls a route that the client has no method for."""
        headers = {"Accept": "application/json", "Content-Type": "application/json"}
        if self.tls:
            headers["Authorization"] = "Basic " + b64(":".join(ADMIN).encode())
        content = b"" if body is None else json.dumps(body).encode()
        reply = self.send(Asked("POST" if content else "GET", "/api/v1/" + path, headers, content))
        assert reply.status < 300, reply
        return json.loads(reply.body)

    def keys(self) -> str:
        return "\n".join(key for each in self.ask("ledger/checkpoints")["checkpoints"] for key in each["vkeys"])


@dataclass(frozen=True)
class Asked:
    method: str
    path: str
    headers: dict[str, str] = field(default_factory=dict)
    body: bytes = b""


@dataclass(frozen=True)
class Reply:
    status: int = 200
    body: bytes = b""
    type: str = "application/json"
    headers: dict[str, str] = field(default_factory=dict)
    stream: Iterable[bytes] | None = None
    """Is sent in place of the body. Then the connection ends."""

    def changed(self, old: str, new: str) -> "Reply":
        assert old.encode() in self.body, self.body
        return replace(self, body=self.body.replace(old.encode(), new.encode()))


def problem(status: int, error: str, **more: object) -> Reply:
    form = {"success": False, "type": f"urn:blockdb:problem:{error}", "status": status}
    body = json.dumps({**form, "error": error, "message": "as the test wants", **more})
    return Reply(status, body.encode(), "application/problem+json")


# None closes the connection without an answer.
Mischief = Callable[[Asked], Reply | None]


class Proxy(ThreadingHTTPServer):
    """Passes requests on to a server, except those for which a test has a rule."""

    def __init__(self, server: Server) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.behind = server
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.asked: list[Asked] = []
        self.connections = 0
        self.rules: dict[str, Mischief] = {}
        """By a part of the path."""
        self.ended = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.002,)).start()

    def stop(self) -> None:
        self.ended.set()
        self.shutdown()
        self.server_close()

    def pass_on(self, asked: Asked) -> Reply:
        return self.behind.send(asked)

    def lose_answer(self, asked: Asked) -> None:
        self.pass_on(asked)

    def hang(self, asked: Asked) -> None:
        self.ended.wait()

    def stream(self, asked: Asked, length: int) -> Reply:
        """Passes on the beginning of a watch."""

        def pieces() -> Iterator[bytes]:
            with closing(self.behind.connect()) as connection:
                connection.request("GET", asked.path, headers=asked.headers)
                response, left = connection.getresponse(), length
                while left and (piece := response.read1(left)):
                    left -= len(piece)
                    yield piece

        return Reply(type="text/event-stream", stream=pieces())

    def first(self, part: str, *steps: Mischief | Reply | None) -> None:
        """Answers the next requests with these steps, and then passes them on."""
        left = list(steps)

        def rule(asked: Asked) -> Reply | None:
            step = left.pop(0) if left else self.pass_on
            return step(asked) if callable(step) else step

        self.rules[part] = rule

    def alter(self, part: str, old: str, new: str) -> None:
        self.rules[part] = lambda asked: self.pass_on(asked).changed(old, new)

    def misdirect(self, part: str, old: str, new: str) -> None:
        self.rules[part] = lambda asked: self.pass_on(replace(asked, path=asked.path.replace(old, new)))

    def seen(self, part: str) -> list[Asked]:
        return [asked for asked in self.asked if part in asked.path]


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Proxy

    def handle(self) -> None:
        self.server.connections += 1
        with suppress(ConnectionError):
            super().handle()

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        asked = Asked(self.command, self.path, dict(self.headers), body)
        self.server.asked.append(asked)
        reply = next((rule for part, rule in self.server.rules.items() if part in self.path), self.server.pass_on)(
            asked
        )
        self.close_connection = reply is None or reply.stream is not None
        if reply:
            self.send_response_only(reply.status)
            length = {"Content-Length": str(len(reply.body))} if reply.stream is None else {}
            for name, value in {"Content-Type": reply.type, **length, **reply.headers}.items():
                self.send_header(name, value)
            self.end_headers()
            for piece in [reply.body] if reply.stream is None else reply.stream:
                self.wfile.write(piece)

    def do_POST(self) -> None:
        self.do_GET()


class Witness:
    """Cosigns any checkpoint under the name w."""

    def __init__(self) -> None:
        self._private = ed25519.Ed25519PrivateKey.generate()
        typed = b"\4" + self._private.public_key().public_bytes_raw()
        self._key_id = hashlib.sha256(b"w\n" + typed).digest()[:4]
        self.key = f"w+{self._key_id.hex()}+{b64(typed)}"

    def cosigned(self, receipt: dict[str, Any]) -> dict[str, Any]:
        note = receipt["checkpoint"]
        signature = self._private.sign(b"cosignature/v1\ntime 0\n" + blockdb.Checkpoint(note).text.encode())
        return receipt | {"checkpoint": f"{note}\u2014 w {b64(self._key_id + bytes(8) + signature)}\n"}


class Forger:
    """The owner of a ledger's key, who signs what no real server would. Its ledger is one block of two entries."""

    def __init__(self) -> None:
        self._ledger = os.urandom(16)
        self._origin = f"blockdb/{self._ledger.hex()}"
        self._private = ed25519.Ed25519PrivateKey.generate()
        typed = b"\1" + self._private.public_key().public_bytes_raw()
        self._key_id = hashlib.sha256(f"{self._origin}\n".encode() + typed).digest()[:4]
        self.key = f"{self._origin}+{self._key_id.hex()}+{b64(typed)}"

    def receipts(self, *entries: tuple[str, bytes, bytes]) -> list[Reply]:
        def leaf(data: bytes) -> bytes:
            return hashlib.sha256(b"\0" + data).digest()

        def node(left: bytes, right: bytes) -> bytes:
            return hashlib.sha256(b"\1" + left + right).digest()

        raw = [
            struct.pack(">4BHHIIQ", 1, 1, 0, 0, 0, len(table), len(key), len(value), 0)
            + (table.encode() + key + hashlib.sha256(value).digest())
            for table, key, value in entries
        ]
        header = b"BDB\1" + struct.pack(">IQQQ", 2, 1, 1, 0) + self._ledger + bytes(32) + node(*map(leaf, raw))
        text = f"{self._origin}\n2\n{b64(node(bytes(32), leaf(header)))}\n"
        note = f"{text}\n\u2014 {self._origin} {b64(self._key_id + self._private.sign(text.encode()))}\n"
        block = {"version": 1, "height": 1, "header": b64(header), "block_path": [b64(bytes(32))], "checkpoint": note}
        receipts = [
            {"table": table, "key": b64(key), "value": b64(value), "salt": "", "sequence": 1 + at, "entry_index": at}
            | {"entry": b64(raw[at]), "entry_path": [b64(leaf(raw[1 - at]))], **block}
            for at, (table, key, value) in enumerate(entries)
        ]
        return [Reply(body=json.dumps(receipt).encode()) for receipt in receipts]
