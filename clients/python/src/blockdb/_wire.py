"""The form of requests, answers and refusals."""

import base64
import enum
import json
import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from email.utils import mktime_tz, parsedate_tz
from http.client import HTTPResponse
from typing import Any, TypeVar
from urllib.parse import quote

from . import errors
from ._verifier import Refused, printable

T = TypeVar("T")

JSON = "application/json"
ANSWER_LENGTH_MAX = 64 << 20
# What a parser raises when an answer does not follow the protocol.
MALFORMED = (ValueError, OverflowError, RecursionError, Refused)


class Repeat(enum.Enum):
    """What happens if a request arrives twice."""

    READ = enum.auto()
    SAFE_WRITE = enum.auto()
    UNSAFE_WRITE = enum.auto()


@dataclass(frozen=True)
class Request:
    """A GET, or a POST if it has a body. Parameters and fields that are None or False are left out."""

    route: str
    query: Mapping[str, object] = field(default_factory=dict)
    body: Mapping[str, object] | None = None
    repeat: Repeat = Repeat.READ
    accept: str = JSON
    request_id: str | None = None
    last_event_id: str | None = None
    whole_body: bool = False
    """Also sends the fields that are False."""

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
    return Request(f"{route}/{escaped(key)}", {"table": table, "encoding": "base64", **query})


def given(fields: Mapping[str, object]) -> dict[str, object]:
    return {name: value for name, value in fields.items() if value is not None and value is not False}


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def escaped(value: object) -> str:
    """A value in a path or a query. A dot is escaped too, because it could be read as a relative path."""
    text = encoded(value) if isinstance(value, bytes) else "true" if value is True else str(value)
    return quote(text, safe="").replace(".", "%2E")


class Fields:
    """A JSON object. A field that is missing or has another type raises a ValueError."""

    def __init__(self, values: Any) -> None:
        if not isinstance(values, dict):
            raise ValueError("expected a JSON object")
        self._values = values

    @staticmethod
    def of_success(body: bytes) -> "Fields":
        fields = Fields(json.loads(body))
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
}


def refusal(status: int, problem: Fields) -> errors.RefusedError:
    """The exception for a problem that a BlockDB server has sent."""
    code = problem.required("error", str)
    reason = problem.optional("reason", str) or problem.optional("state", str)
    if reason == "NO_SUCH_PATH":
        raise ValueError("the address has a wrong path")
    kind = _BY_REASON.get(reason) or _BY_CODE.get(code, errors.RefusedError)
    error = kind(printable(f"{code} ({status}): {problem.required('message', str)}"))
    error.status, error.code, error.reason = status, code, reason
    first = problem.optional("operation", int)
    error.operations = tuple(problem.optional("operations", list) or ([] if first is None else [first]))
    error.current_sequence = problem.optional("current_sequence", int)
    error.retry_safe = problem.optional("retry_safe", bool) is not False
    return error


def failure(response: HTTPResponse, body: bytes, server: str) -> errors.Error:
    """The exception for an answer that is no success. It has no code if another program has answered."""
    status = response.status
    foreign = f"{server} does not answer as BlockDB (status {status}): {body[:200]!r}"
    if status < 400:
        return errors.MalformedAnswerError(foreign + (". Redirects are not followed" if status >= 300 else ""))
    try:
        error = refusal(status, Fields(json.loads(body) if is_json(response) else None))
    except MALFORMED:
        error = errors.RefusedError(foreign)
        error.status = status
    wait = response.headers.get("Retry-After", "").strip()
    if re.fullmatch("[0-9]{1,10}", wait):
        error.retry_after = float(wait)
    elif (date := parsedate_tz(wait)) and date[0] <= 9999:
        error.retry_after = max(0.0, mktime_tz(date) - time.time())
    return error


def is_passing(error: errors.RefusedError) -> bool:
    """Whether the server, or a proxy before it, cannot answer now but may soon."""
    return error.status in (408, 429, 502, 503, 504) or error.reason == "TRANSACTION_BUSY"
