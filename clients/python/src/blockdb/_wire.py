"""The HTTP wire format: encodes requests, and parses responses and errors."""

import base64
import enum
import json
import re
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from email.utils import mktime_tz, parsedate_tz
from http.client import HTTPResponse
from typing import Any, TypeVar
from urllib.parse import quote

from . import errors
from ._verifier import Refused, printable

T = TypeVar("T")

JSON = "application/json"
ANSWER_LENGTH_MAX = 64 << 20
# The exceptions that parsing raises when a response does not follow the protocol.
MALFORMED = (ValueError, ArithmeticError, RecursionError, Refused)


class Repeat(enum.Enum):
    """Classifies a request for retries: a read, an idempotent write, or a write that must not arrive twice."""

    READ = enum.auto()
    SAFE_WRITE = enum.auto()
    UNSAFE_WRITE = enum.auto()


@dataclass(frozen=True)
class Request:
    """An API request: a GET, or a POST if it has a body. Parameters and fields that are None or False are omitted."""

    route: str
    query: Mapping[str, object] = field(default_factory=dict)
    body: Mapping[str, object] | None = None
    repeat: Repeat = Repeat.READ
    accept: str = JSON
    request_id: str | None = None
    last_event_id: str | None = None
    whole_body: bool = False
    """Whether to send the body unfiltered, including fields that are False."""
    in_doubt: bool = False
    """Whether an earlier call already sent this write, with an unknown outcome."""

    @property
    def method(self) -> str:
        return "GET" if self.body is None else "POST"

    def path(self) -> str:
        query = "&".join(f"{name}={escaped(value)}" for name, value in given(self.query).items())
        return f"/api/v1/{self.route}?{query}".removesuffix("?")

    def content(self) -> bytes:
        if self.body is None:
            return b""
        return json.dumps(self.body if self.whole_body else given(self.body), default=encoded).encode()

    def __str__(self) -> str:
        return f"{self.method} /api/v1/{self.route:.100}"


def about_key(route: str, table: str, key: bytes, **query: object) -> Request:
    """Builds a request that has a record's key in its path, in base64.

    A proxy may merge adjacent slashes, even escaped ones, so a key that has some is repeated in the parameter `_key`.
    Release 0.3.0 of the server ignores that parameter, so the caller must still check the key in the response.
    """
    copy = base64.urlsafe_b64encode(key).decode() if "//" in f"/{encoded(key)}" else None
    # If the key is sent twice, leave the path unescaped, so that both copies of the longest key fit into a request.
    path = f"{route}/{encoded(key) if copy else escaped(key)}"
    return Request(path, {"table": table, "encoding": "base64", "_key": copy, **query})


def given(fields: Mapping[str, object]) -> dict[str, object]:
    return {name: value for name, value in fields.items() if value is not None and value is not False}


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def escaped(value: object) -> str:
    """Percent-encodes a value for a path or query. Dots are escaped too, as they could form a relative path segment."""
    text = encoded(value) if isinstance(value, bytes) else "true" if value is True else str(value)
    return quote(text, safe="").replace(".", "%2E")


class Fields:
    """Typed access to a JSON object. A required field that is missing, or a wrong type, raises a ValueError."""

    def __init__(self, values: Any) -> None:
        if not isinstance(values, dict):
            raise ValueError("expected a JSON object")
        self._values = values

    @staticmethod
    def of_success(body: bytes) -> "Fields":
        fields = Fields(json.loads(body, parse_float=Decimal))
        if not fields.optional("success", bool):
            raise ValueError("it does not report a success")
        return fields

    def required(self, name: str, kind: type[T]) -> T:
        value = self._values.get(name)
        if type(value) is not kind or (isinstance(value, int) and value < 0):
            raise ValueError(f"the field {name} is missing or has another type; the server may have another version")
        return value

    def optional(self, name: str, kind: type[T]) -> T | None:
        return None if self._values.get(name) is None else self.required(name, kind)

    def __contains__(self, name: str) -> bool:
        return name in self._values

    def objects(self, name: str) -> "list[Fields]":
        return [Fields(item) for item in self.required(name, list)]

    def binary(self, name: str) -> bytes:
        text, encoding = self.required(name, str), self.optional("encoding", str) or "text"
        if encoding not in ("text", "base64"):
            raise ValueError(f"the encoding {encoding!r} is unknown")
        return text.encode() if encoding == "text" else base64.b64decode(text, validate=True)


def is_json(response: HTTPResponse) -> bool:
    return response.headers.get_content_type() in (JSON, "application/problem+json")


def body_of(response: HTTPResponse) -> bytes:
    body = response.read(ANSWER_LENGTH_MAX + 1)
    if len(body) > ANSWER_LENGTH_MAX:
        raise OSError(f"the answer has more than {ANSWER_LENGTH_MAX} bytes")
    if response.length:
        raise OSError(f"the last {response.length} bytes of the answer are missing")
    return body


_BY_CODE: dict[str, type[errors.RefusedError]] = {
    "Unauthorized": errors.UnauthorizedError,
    "Forbidden": errors.ForbiddenError,
    "NotFound": errors.NotFoundError,
    "DuplicateKey": errors.DuplicateKeyError,
    "Erased": errors.ErasedError,
}
_BY_REASON: dict[str | None, type[errors.RefusedError]] = {
    "CONDITION_FAILED": errors.ConflictError,
    "DEADLOCK": errors.ConflictError,
    "LOCK_TIMEOUT": errors.ConflictError,
    "TRANSACTION_ENDED": errors.ConflictError,
    "aborted": errors.ConflictError,
    "NO_SUCH_LEDGER": errors.RefusedError,  # The server has not looked for the key.
    "NO_SUCH_PATH": errors.RefusedError,
}


def refusal(status: int, problem: Fields) -> errors.RefusedError:
    """Returns the exception that corresponds to a BlockDB server's error response (problem details)."""
    code = problem.required("error", str)
    reason = problem.optional("reason", str) or problem.optional("state", str)
    kind = _BY_REASON.get(reason) or _BY_CODE.get(code, errors.RefusedError)
    error = kind(printable(f"{code} ({status}): {problem.required('message', str)}"))
    # An unknown route usually means a wrong path in the server's URL, and never that a key is absent, so drop its code.
    error.status, error.code, error.reason = status, None if reason == "NO_SUCH_PATH" else code, reason
    first = problem.optional("operation", int)
    error.operations = tuple(problem.optional("operations", list) or ([] if first is None else [first]))
    error.current_sequence = problem.optional("current_sequence", int)
    error.warnings = tuple(map(str, problem.optional("warnings", list) or ()))
    error.breaks = tuple(map(str, problem.optional("breaks", list) or ()))
    error.retry_safe = problem.optional("retry_safe", bool) is not False
    return error


def failure(response: HTTPResponse, body: bytes, server: str) -> errors.Error:
    """Returns the exception for an unsuccessful response.

    An error response that does not have exactly BlockDB's format is attributed to another program, such as a proxy.
    """
    status = response.status
    foreign = f"{server} does not answer as BlockDB (status {status}): {body[:200]!r}"
    if status < 400:
        return errors.MalformedAnswerError(foreign + (". Redirects are not followed" if status >= 300 else ""))
    try:
        problem = Fields(json.loads(body) if is_json(response) else None)
        form = problem.required("success", bool), problem.required("type", str), problem.required("status", int)
        if form != (False, "urn:blockdb:problem:" + problem.required("error", str), status):
            raise ValueError("it is the problem of another program")
        error = refusal(status, problem)
    except MALFORMED:
        error = errors.RefusedError(foreign)
        error.status, error.foreign = status, True
    wait = response.headers.get("Retry-After", "").strip()
    if re.fullmatch("[0-9]{1,10}", wait):
        error.retry_after = float(wait)
    elif (date := parsedate_tz(wait)) and date[0] <= 9999:
        error.retry_after = max(0.0, mktime_tz(date) - time.time())
    return error


def is_passing(error: errors.RefusedError) -> bool:
    """Returns whether an error from the server or a proxy is transient, so that a retry may succeed."""
    passing = error.status in (408, 429, 502, 503, 504) or (error.foreign and error.status > 504)
    return passing or error.reason == "TRANSACTION_BUSY"


def unless_absent(read: Callable[[], T]) -> T | None:
    """Calls `read`, and returns None if the server reports the key as absent. A 404 with a reason is raised instead."""
    try:
        return read()
    except errors.NotFoundError as error:
        if error.reason or error.status != 404:
            raise
        return None


def lacks_route(error: errors.RefusedError) -> bool:
    """Returns whether the error is a BlockDB server's report that it lacks the route, as older releases do."""
    return not error.foreign and (error.reason == "NO_SUCH_PATH" or error.status == 405)
