"""The change stream, which delivers new entries and reconnects after a lost connection."""

import json
import threading
from collections.abc import Generator
from dataclasses import replace
from http.client import HTTPResponse

from ._connection import Connection
from ._listing import Range
from ._model import Entry
from ._prover import Prover
from ._transport import LOST, Backoff, Transport
from ._trust import Trust
from ._wire import ANSWER_LENGTH_MAX, MALFORMED, Fields, Request, body_of, failure, is_passing, refusal
from .errors import Error, MalformedAnswerError, RefusedError, UnreachableError

# The seconds of silence after which the connection counts as lost. The server sends a heartbeat every 15 seconds.
SILENCE_MAX = 45.0

Event = dict[str, str]


class Watch:
    """An iterator over entries as they are written. Each is delivered once, in the order of its ledger.

    Only one thread at a time may iterate. After an exception, iteration can continue without losing an entry.
    """

    def __init__(
        self,
        transport: Transport,
        trust: Trust | None,
        wanted: Range,
        key: bytes | None,
        start: int | None,
        after: str | None,
    ) -> None:
        self.position = after
        """The position after the last delivered entry. To resume, even in another process, pass it as `after`."""
        self.batch_end: bool | None = None
        """Whether the last delivered entry ends its batch, as far as this watch's filters include that batch.

        The flag is not verified, and is None if the server omits it.
        """
        self._transport = transport
        self._trust = trust
        self._wanted = wanted if key is None else Range(wanted.table, start=key, stop=key + b"\0")
        query = {**wanted.parameters(), "key": key, "values": True, "from": start}
        self._request = Request("watch", query, accept="text/event-stream, application/problem+json")
        self._start = start if start and after is None else 0
        self._next_sequences: dict[str | None, int] = {}
        self._closed = threading.Event()
        self._iterating = threading.Lock()
        self._connection: Connection | None = None
        self._events: Generator[Event, None, None] | None = None
        transport.check_open()
        # Wait for the server's first event, which gives the position. From then on, no write can be missed.
        if self._step():
            self._disconnect()
            raise MalformedAnswerError("the watch has begun with an entry, and not with its position")

    def __enter__(self) -> "Watch":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __iter__(self) -> "Watch":
        return self

    def __next__(self) -> Entry:
        with self._iterating:
            while not self._is_closed():
                if entry := self._step():
                    return entry
            self._disconnect()
        raise StopIteration

    def close(self) -> None:
        """Ends the iteration, and closes the connection. Any thread may call this method."""
        self._closed.set()
        if connection := self._connection:
            connection.interrupt()
        if self._iterating.acquire(blocking=False):  # Otherwise the iterating thread disconnects.
            self._disconnect()
            self._iterating.release()

    def _is_closed(self) -> bool:
        return self._closed.is_set() or self._transport.closed.is_set()

    def _step(self) -> Entry | None:
        """Processes one event, and returns its entry, if any. `position` advances only after all checks have passed."""
        try:
            event = self._next_event()
            entry = self._read_entry(event) if event.get("event") == "entry" else None
        except BaseException:
            self._disconnect()
            raise
        self.position = event.get("id") or self.position
        return entry

    def _read_entry(self, event: Event) -> Entry | None:
        try:
            fields = Fields(json.loads(event.get("data", "")))
            table, sequence = fields.required("table", str), fields.required("sequence_number", int)
            if self._wanted.table not in (table, "*"):
                raise ValueError("it is from a table that was not requested")
            entry = replace(self._wanted, table=table).read_entry(fields)
            batch_end = fields.optional("batch_end", bool)
        except MALFORMED as error:
            raise MalformedAnswerError(f"the watch got a wrong event: {error}") from error
        if self._trust:
            entry = Prover(self._trust).confirm(entry)
        if sequence < self._next_sequences.get(entry.ledger_id, self._start):
            return None  # A server that resumes too early repeats some entries.
        self._next_sequences[entry.ledger_id] = sequence + 1
        self.batch_end = batch_end
        return entry

    def _next_event(self) -> Event:
        """Returns the next event, reconnecting with backoff as needed. The event is empty if the watch was closed."""
        backoff = None
        while not self._is_closed():
            self._events = self._events or self._connect()
            try:
                return next(self._events)
            except (UnreachableError, RefusedError) as error:
                self._events = None
                backoff = backoff or Backoff(self._transport.retry_for, self._closed)
                again = (isinstance(error, UnreachableError) or is_passing(error)) and backoff.pause(error)
                if not again and not self._is_closed():
                    raise
        return {}

    def _connect(self) -> Generator[Event, None, None]:
        """Opens one connection, and yields its events. The generator always ends by raising an exception."""
        server, request = self._transport.server, self._request
        if self.position is not None:
            request = replace(request, query={**request.query, "from": None}, last_event_id=self.position)
        try:
            self._connection, response = self._transport.stream(server, request)
            try:
                if response.status != 200:
                    raise failure(response, body_of(response), server.name)
                if response.headers.get_content_type() != "text/event-stream":
                    raise MalformedAnswerError(f"{server.name} has not answered the watch with events")
                if not self._is_closed():
                    yield from _read_events(self._connection, response)
                raise UnreachableError(f"{server.name} has ended the watch")
            except LOST as error:
                raise UnreachableError(f"the watch at {server.name} was cut: {error!r}") from error
            finally:
                self._transport.pool.give_back(self._connection, reusable=False)
        except Error:
            if not self._is_closed():
                self._transport.avoid(server)
            raise

    def _disconnect(self) -> None:
        events, self._events = self._events, None
        if events:
            events.close()


def _read_events(connection: Connection, response: HTTPResponse) -> Generator[Event, None, None]:
    """Parses server-sent events. A heartbeat gives an event without a name. An incomplete last event is dropped."""
    event: Event = {}
    while True:
        connection.allow(SILENCE_MAX)
        line = response.readline(ANSWER_LENGTH_MAX)
        if not line.endswith(b"\n"):
            return
        text = line.decode(errors="replace").rstrip("\r\n")
        name, _, value = text.partition(":")
        value = value.removeprefix(" ")
        if name in ("event", "id", "data"):
            event[name] = f"{event[name]}\n{value}" if name == "data" and name in event else value
            if len(event[name]) > ANSWER_LENGTH_MAX:
                raise OSError(f"an event has more than {ANSWER_LENGTH_MAX} characters")
        elif not text:
            if event.get("event") == "error":
                raise _read_error(event)
            yield event
            event = {}


def _read_error(event: Event) -> Error:
    try:
        problem = Fields(json.loads(event.get("data", "")))
        return refusal(problem.optional("status", int) or 500, problem)
    except MALFORMED as error:
        return UnreachableError(f"the watch has ended with an error that is not understood: {error}")
