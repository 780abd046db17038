"""Sends HTTP requests, with failover between servers, and retries them where that is safe and may help."""

import random
import re
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from http.client import HTTPException, HTTPResponse
from typing import TypeVar

from ._connection import Connection, Pool, Server
from ._wire import JSON, MALFORMED, Fields, Repeat, Request, body_of, failure, given, is_json, is_passing
from .errors import (
    ConnectError,
    DuplicateKeyError,
    Error,
    MalformedAnswerError,
    OutcomeUnknownError,
    RefusedError,
    TlsError,
    UnreachableError,
)

T = TypeVar("T")

LOST = (OSError, HTTPException)

# The number of consecutive write responses that must name the same leader before the client switches to it. Writes that
# are spread over shards hardly ever reach that number.
WRITES_TO_FOLLOW = 32
# The minimum seconds between searches for the leader, whose URL may be unknown to this client or unreachable.
SEARCH_PAUSE = 30
NAME_TIMEOUT = 1


class Backoff:
    """Exponential backoff from 50 ms to 2 s. Half of each pause is random jitter, so that clients spread out."""

    def __init__(self, seconds: float, closed: threading.Event) -> None:
        self._end = time.monotonic() + seconds
        self._closed = closed
        self._next = 0.05

    def pause(self, error: Error) -> bool:
        """Waits before a retry. Returns False if the retry would start too late, or if `closed` is set."""
        pause = max(self._next * random.uniform(0.5, 1), error.retry_after if isinstance(error, RefusedError) else 0)
        self._next = min(2 * self._next, 2)
        return time.monotonic() + pause <= self._end and not self._closed.wait(pause)


class Transport:
    """Sends requests to one server until it fails, and then to the next. Thread-safe.

    After a series of writes, it also switches to the Raft leader. Servers name the leader only by its id, so
    credentials are never sent to a URL that the user has not configured.
    """

    def __init__(
        self,
        servers: Sequence[Server],
        pool: Pool,
        authorization: Callable[[], str | None],
        timeout: float,
        retry_for: float,
    ) -> None:
        self.server = servers[0]
        self.pool = pool
        self.retry_for = retry_for
        self.closed = threading.Event()
        self._servers = servers
        self._authorization = authorization
        self._timeout = timeout
        self._lock = threading.Lock()
        self._named: str | None = None
        self._named_in_a_row = 0
        self._next_search = time.monotonic()

    def call(self, request: Request, read: Callable[[Fields], T], *, once: bool = False) -> T:
        """Sends a request with retries, and passes the fields of its successful JSON response to `read`."""
        return self.send(request, lambda body: read(Fields.of_success(body)), once=once)

    def send(self, request: Request, read: Callable[[bytes], T], *, once: bool = False) -> T:
        self.check_open()
        backoff = Backoff(0 if once else self.retry_for, self.closed)
        in_doubt, renewed = request.in_doubt, False
        while True:
            server, authorization = self.server, self._authorization()
            try:
                return self._attempt(server, request, authorization, read)
            except Error as error:
                status = error.status if isinstance(error, RefusedError) else None
                arrived, useful = _judge(error, request)
                in_doubt = arrived or (in_doubt and not _settles(error, request))
                safe = not arrived or request.repeat is not Repeat.UNSAFE_WRITE
                if status == 401 and safe and not renewed and authorization != self._authorization():
                    renewed = True
                    continue
                if isinstance(error, UnreachableError) or status == 503 or (arrived and (status or 0) >= 500):
                    self.avoid(server)
                if safe and useful and backoff.pause(error):
                    continue
                if in_doubt and request.repeat is not Repeat.READ:
                    unknown = OutcomeUnknownError(f"{request} may have been carried out: {error}")
                    unknown.code, unknown.request_id = error.code, request.request_id
                    raise unknown from error
                raise

    def _attempt(self, server: Server, request: Request, authorization: str | None, read: Callable[[bytes], T]) -> T:
        connection, response = self._begin(server, request, authorization)
        reusable = False
        try:
            body = body_of(response)
            reusable = response.isclosed() and not response.will_close
        except LOST as error:
            raise UnreachableError(f"{request} at {server.name} got no complete answer: {error!r}") from error
        finally:
            self.pool.give_back(connection, reusable=reusable)
        if not 200 <= response.status < 300 or (request.accept == JSON and not is_json(response)):
            raise failure(response, body, server.name)
        if request.repeat is not Repeat.READ:
            self._written(server, response.getheader("X-BlockDB-Leader"))
        try:
            return read(body)
        except MALFORMED as error:
            raise MalformedAnswerError(f"{server.name} has a wrong answer to {request}: {error}") from error

    def stream(self, server: Server, request: Request) -> tuple[Connection, HTTPResponse]:
        """Sends a request without retries. The caller reads the response, and returns the connection to the pool."""
        return self._begin(server, request, self._authorization())

    def _begin(self, server: Server, request: Request, authorization: str | None) -> tuple[Connection, HTTPResponse]:
        path, content = request.path(), request.content()
        headers = {
            "User-Agent": "blockdb-python",
            "Accept": request.accept,
            "Authorization": authorization,
            "Idempotency-Key": request.request_id,
            "Last-Event-ID": request.last_event_id,
            "Content-Type": JSON if content else None,
            "Content-Length": len(content) or None,
        }
        sent = {name: str(value) for name, value in given(headers).items()}
        for name, value in sent.items():
            if not re.fullmatch("[ -~]+", value):
                raise ValueError(f"the value for the header {name} must be printable ASCII, without a line feed")
        connection = self.pool.take(server)
        try:
            return connection, connection.request(request.method, path, sent, content, self._timeout)
        except BaseException as error:
            self.pool.give_back(connection, reusable=False)
            if isinstance(error, LOST):
                raise UnreachableError(f"{request} at {server.name} got no answer: {error!r}") from error
            raise

    def avoid(self, failed: Server) -> None:
        """Switches from a failed server to the next, unless another thread has already done so."""
        with self._lock:
            if self.server is failed:
                self.server = self._servers[(self._servers.index(failed) + 1) % len(self._servers)]

    def _written(self, server: Server, leader: str | None) -> None:
        """Tracks the leader that write responses name, and starts a search for it after `WRITES_TO_FOLLOW` in a row.

        The search queries the other servers' node ids in background threads.
        """
        with self._lock:
            if self.server is not server:
                return
            self._named_in_a_row = self._named_in_a_row + 1 if leader == self._named else 1
            self._named = leader
            if leader is None or self._named_in_a_row < WRITES_TO_FOLLOW or time.monotonic() < self._next_search:
                return
            self._next_search = time.monotonic() + SEARCH_PAUSE
        for other in self._servers:
            if other is not server:
                with suppress(RuntimeError):  # Threads cannot start during interpreter shutdown.
                    threading.Thread(target=self._follow, args=(other, leader), daemon=True).start()

    def _follow(self, server: Server, leader: str) -> None:
        """Queries a server's node id, and switches to that server if it is the leader."""
        with suppress(Error, *LOST):
            connection = self.pool.take(server)
            try:
                with connection.request("GET", "/health/live", {}, b"", NAME_TIMEOUT) as response:
                    if response.status == 200 and response.getheader("X-BlockDB-Node") == leader:
                        with self._lock:
                            self.server = server
            finally:
                self.pool.give_back(connection, reusable=False)

    def check_open(self) -> None:
        if self.closed.is_set():
            raise RuntimeError("the client is closed")

    def close(self) -> None:
        self.closed.set()
        self.pool.close()


def _judge(error: Error, request: Request) -> tuple[bool, bool]:
    """Classifies a failed attempt. Returns whether it may have taken effect, and whether a retry may succeed."""
    if not isinstance(error, RefusedError):
        return not isinstance(error, ConnectError), not isinstance(error, TlsError)
    writes = request.repeat is not Repeat.READ
    if error.status in (500, 502, 504):
        return True, error.retry_safe if writes else error.status != 500
    # With any other status, BlockDB has written nothing. A proxy's response gives no such guarantee.
    return error.foreign, is_passing(error)


def _settles(error: Error, request: Request) -> bool:
    """Returns whether the ledger's state caused a rejection, which shows that no earlier attempt wrote either."""
    if not isinstance(error, RefusedError) or error.status not in (409, 410, 412) or is_passing(error):
        return False
    # Without a request id, a duplicate key may have been created by the earlier attempt itself.
    return request.request_id is not None or not isinstance(error, DuplicateKeyError)
