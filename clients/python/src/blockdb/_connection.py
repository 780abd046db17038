"""HTTP/1.1 connections with deadlines, and a pool of keep-alive connections."""

import io
import os
import re
import socket
import ssl
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from http.client import HTTPResponse
from typing import Any, cast
from urllib.parse import urlsplit

from .errors import ConnectError, TlsError


class Server:
    """The parsed URL of a server."""

    def __init__(self, url: str) -> None:
        parts = urlsplit(url)
        if "@" in parts.netloc:
            raise ValueError("the address of a server must not contain a user: pass token= or auth= instead")
        if not parts.hostname or not re.fullmatch(r'(?i)https?://[!"$->@-~]+', url):
            raise ValueError(f"expected an address such as http://host:port or https://host:port/path, found {url!r}")
        self.secure = parts.scheme == "https"
        self.host = parts.hostname
        self.port = parts.port or (443 if self.secure else 80)
        self.name = parts.netloc
        self.path = parts.path.rstrip("/")


class Connection:
    """A connection with one deadline for a whole request and its response, however slowly the bytes arrive."""

    def __init__(self, server: Server, tls: ssl.SSLContext | None, timeout: float) -> None:
        self.server = server
        self._process = os.getpid()
        self._deadline = 0.0
        try:
            self._socket = socket.create_connection((server.host, server.port), timeout)
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if tls and server.secure:
                self._socket = tls.wrap_socket(self._socket, server_hostname=server.host)
        except (ssl.SSLEOFError, ssl.SSLZeroReturnError, ssl.SSLSyscallError) as error:
            # A load balancer closes the connection like this while its backend is down, so a retry may succeed.
            raise ConnectError(f"{server.name} has closed the connection during the TLS handshake: {error}") from error
        except ssl.SSLError as error:
            raise TlsError(f"no TLS with {server.name}: {error}. Check the address and the certificates") from error
        except OSError as error:
            raise ConnectError(f"cannot connect to {server.name}: {error}") from error

    def request(self, method: str, path: str, headers: Mapping[str, str], body: bytes, timeout: float) -> HTTPResponse:
        """Sends a request, and returns the response with its body still unread. `timeout` is in seconds."""
        lines = [f"{method} {self.server.path}{path} HTTP/1.1", f"Host: {self.server.name}"]
        lines += (f"{name}: {value}" for name, value in headers.items())
        self.allow(timeout)
        self._socket.settimeout(timeout)
        # Ignore a failed send: a server may reject the request and close the connection before reading the body, and
        # its response then gives the reason.
        with suppress(OSError):
            self._socket.sendall("\r\n".join([*lines, "", ""]).encode("ascii") + body)
        # HTTPResponse calls only makefile on its socket.
        response = HTTPResponse(cast(socket.socket, self), method=method)
        try:
            response.begin()
        except ssl.SSLError as error:
            # With TLS 1.3, the server rejects a client certificate only after the client has finished its handshake.
            if re.search("ALERT.*(CERTIFICATE|UNKNOWN_CA)", str(error)):
                raise TlsError(f"{self.server.name} does not accept the client's certificate: {error}") from error
            raise
        return response

    def allow(self, seconds: float) -> None:
        """Sets the deadline for all following reads to this many seconds from now."""
        self._deadline = time.monotonic() + seconds

    def receive(self, buffer: Any) -> int:
        left = self._deadline - time.monotonic()
        if left <= 0:
            raise TimeoutError("timed out")
        self._socket.settimeout(left)
        return self._socket.recv_into(buffer)

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(_Input(self))

    def is_usable(self) -> bool:
        """Returns whether this idle connection is still open, and was not inherited from a parent process by a fork."""
        if self._process == os.getpid():
            try:
                self._socket.setblocking(False)
                self._socket.recv(1)
            except OSError as error:
                return isinstance(error, BlockingIOError | ssl.SSLWantReadError)
        return False

    def interrupt(self) -> None:
        """Shuts the socket down, to wake any thread that is blocked on this connection."""
        if self._process == os.getpid():
            with suppress(OSError):
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)  # SSLSocket's own method would turn TLS off.

    def close(self) -> None:
        self._socket.close()


class _Input(io.RawIOBase):
    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._connection.receive(buffer)


class Pool:
    """A pool of connections, each of which is lent to one thread at a time. Thread-safe."""

    def __init__(self, tls: ssl.SSLContext | None, connect_timeout: float) -> None:
        self._tls = tls
        self._connect_timeout = connect_timeout
        self._lock = threading.Lock()
        self._idle: dict[Server, list[Connection]] = {}
        self._lent: set[Connection] = set()
        self._closed = False

    def take(self, server: Server) -> Connection:
        connection = self._reuse(server) or Connection(server, self._tls, self._connect_timeout)
        with self._lock:
            if self._closed:
                connection.close()
                raise ConnectError("the client was closed")
            self._lent.add(connection)
        return connection

    def _reuse(self, server: Server) -> Connection | None:
        with self._lock:
            while self._idle.get(server):
                connection = self._idle[server].pop()
                if connection.is_usable():
                    return connection
                connection.close()
        return None

    def give_back(self, connection: Connection, *, reusable: bool) -> None:
        with self._lock:
            self._lent.discard(connection)
            if reusable and not self._closed:
                self._idle.setdefault(connection.server, []).append(connection)
            else:
                connection.close()

    def close(self) -> None:
        with self._lock:
            self._closed = True
            for connection in self._lent:
                connection.interrupt()
            while self._idle:
                for connection in self._idle.popitem()[1]:
                    connection.close()
