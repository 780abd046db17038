"""The exceptions that the client raises."""

from collections.abc import Sequence
from typing import Literal

from ._verifier import Checkpoint


class Error(Exception):
    """The base class of the client's own exceptions."""

    code: str | None = None
    """The server's error code, such as `DuplicateKey`. None if no server has sent one."""

    retry_safe: bool = True
    """Whether the same call can be repeated without the risk of writing twice."""

    state: Literal["erased", "withheld"] | None = None
    """Set if a verified get found an entry without its value. The ledger proves "erased", but not "withheld"."""


class RefusedError(Error):
    """The server rejected the request. Nothing was written."""

    status: int
    """The HTTP status code."""

    reason: str | None = None
    """The specific cause of the rejection, such as `CONDITION_FAILED`, if the server gave one."""

    operations: Sequence[int] = ()
    """For a rejected batch, the indexes of the operations that caused the rejection."""

    current_sequence: int | None = None
    """After a failed condition, the sequence number of the key's newest revision. None if the key is absent."""

    warnings: tuple[str, ...] = ()
    """If a historical read finds no such key: a message if the record is omitted because it has expired since."""

    breaks: tuple[str, ...] = ()
    """If a historical read finds no such key: messages about recording gaps in which its write may have been missed."""

    foreign: bool = False
    """Whether the response came from another program, such as a proxy. A write then raises `OutcomeUnknownError`."""

    retry_after: float = 0.0
    """The seconds to wait before retrying, from the `Retry-After` header. 0 if there is none."""


class UnauthorizedError(RefusedError):
    """The token or the password is missing or wrong."""


class ForbiddenError(RefusedError):
    """The caller lacks the required permission."""


class NotFoundError(RefusedError):
    """The key, table or transaction does not exist, or (reason `NO_SUCH_MOMENT`) the requested time or block."""


class DuplicateKeyError(RefusedError):
    """The key already has a different value in a write-once table."""


class ErasedError(RefusedError):
    """The requested value was erased."""


class ConflictError(RefusedError):
    """A condition failed, a lock was not granted, or the transaction was aborted. Reread the data, then retry."""


class UnreachableError(Error):
    """No server responded. Nothing was written."""


class ConnectError(UnreachableError):
    """The last attempt could not connect to the server."""


class TlsError(ConnectError):
    """The TLS handshake failed. Retrying will not help."""


class MalformedAnswerError(Error):
    """The response does not follow the protocol, or does not match the request."""


class OutcomeUnknownError(Error):
    """The write may or may not have taken effect, or its verification failed. `__cause__` is the last failure."""

    retry_safe = False

    request_id: str | None = None
    """The id with which to retry the write. The retry returns the original commit, or else performs the write."""

    transaction_id: str | None = None
    """The id of a transaction that the server acknowledged, but whose verification failed."""


class VerificationError(Error):
    """The base class of the errors raised when the server's response fails verification."""


class UnprovedError(VerificationError):
    """A receipt or checkpoint is invalid, or proves something other than what was requested."""

    def __init__(self, message: str, evidence: str = "") -> None:
        super().__init__(message)
        self.evidence = evidence
        """The text of the proof that the server sent, or empty."""


class SignatureError(UnprovedError):
    """A checkpoint lacks enough valid signatures by the trusted keys. The ledger's key may have been rotated."""


class HistoryError(VerificationError):
    """A signed checkpoint does not extend the remembered one. Keep the `note` of both checkpoints as evidence."""

    remembered: Checkpoint
    received: Checkpoint


class LedgerConflictError(HistoryError):
    """The ledger's history was forked or rolled back."""

    convicted: Sequence[str] = ()
    """The ids of the keys that signed two checkpoints with the same size but different roots."""


class StaleCheckpointError(HistoryError):
    """The server's checkpoint belongs to the same history as the remembered one, but is older."""
