"""TLS, passwords and tokens, against a real server."""

import socket
import ssl
import threading
from pathlib import Path

import pytest

import blockdb
from blockdb import Client
from conftest import Clock
from support import ADMIN, Server, found


def test_a_password_and_a_token(copy: Server, keys: str, name: str) -> None:
    principal = copy.ask("auth/principals", {"name": name, "role": "writer"})["principal"]["id"]
    token = copy.ask("auth/tokens", {"principal": principal})["token"]
    with Client(copy.url, keys=keys, tls=copy.tls, token=token + "\n") as writer:
        assert writer.put("k", "v", table=name, verify=True).verified
        with pytest.raises(blockdb.ForbiddenError):
            writer.get("k", table=name)
    with Client(copy.url, keys=keys, tls=copy.tls, auth=ADMIN) as admin, admin.watch(table=name, start=0) as watch:
        assert found(admin.get("k", table=name)).author == next(watch).author == principal
    with Client(copy.url, tls=copy.tls) as nobody, pytest.raises(blockdb.UnauthorizedError):
        nobody.get("k")


def test_a_bare_name_is_open_if_a_proved_diff_passes_over_a_principal(copy: Server, keys: str, name: str) -> None:
    with Client(copy.url, keys=keys, tls=copy.tls, auth=ADMIN, proved=True) as db:
        db.create_table(name, policy="versioned", proved=True)
        db.put("a", "v", table=name, on_behalf_of="ann")
        for author, expected in {"ann": (1, False), "jonas": (0, True), "/jonas": (0, False)}.items():
            verdict = blockdb.Verdict()
            rows = list(db.diff(table=name, author=author, verdict=verdict))
            assert (len(rows), "author" in verdict.unproved) == expected, author


def test_wrong_certificates_fail_at_once(copy: Server, server: Server, certificates: Path, clock: Clock) -> None:
    for url, tls, message in (
        (copy.url, ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), "certificate verify failed"),
        (copy.url.replace("localhost", "127.0.0.1"), copy.tls, "mismatch"),
        (server.url.replace("http", "https"), None, "no TLS"),
    ):
        with Client(url, tls=tls) as db, pytest.raises(blockdb.TlsError, match=message):
            db.put("k", "v")
    assert not clock.pauses
    with pytest.raises(ValueError, match="https://"):
        Client(server.url, tls=copy.tls)


def test_a_handshake_that_is_cut_is_tried_at_the_next_address(clock: Clock) -> None:
    def cut(listener: socket.socket) -> None:
        with listener, listener.accept()[0] as connection:
            reached.append(listener.getsockname()[1])
            connection.shutdown(socket.SHUT_WR)
            while connection.recv(4096):
                pass

    reached: list[int] = []
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        threading.Thread(target=cut, args=(listener,), daemon=True).start()
    urls = [f"https://127.0.0.1:{port}" for port in ports]
    with Client(urls, retry_for=0.05) as db, pytest.raises(blockdb.ConnectError, match="during the TLS handshake"):
        db.put("k", "v")
    assert reached == ports


def test_the_server_wants_a_certificate(copy: Server, certificates: Path) -> None:
    tls = ssl.create_default_context(cafile=certificates / "ca.pem")
    with Client(copy.url, tls=tls, auth=ADMIN, retry_for=0) as db, pytest.raises(blockdb.TlsError, match="client's"):
        db.put("k", "v")
