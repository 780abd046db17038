"""The exceptions of the client."""

from collections.abc import Sequence
from typing import Literal

from ._verifier import Checkpoint


class Error(Exception):
    """The base of all errors of the client."""

    code: str | None = None
    """The server's name for the error, such as `DuplicateKey`. It is None if no server has named one."""

    retry_safe: bool = True
    """Whether you can make the same call again without the risk of writing twice."""

    state: Literal["erased", "withheld"] | None = None
    """Set if a verified get has proved an entry that has no value. Only "erased" is proved by the ledger."""


class RefusedError(Error):
    """The server refused the request and said why. Nothing was written."""

    status: int
    """The HTTP status."""

    reason: str | None = None
    """The rule that refused the request, such as `CONDITION_FAILED`."""

    operations: Sequence[int] = ()
    """The positions of the operations that caused the refusal of a batch."""

    current_sequence: int | None = None
    """After a failed condition, the key's newest revision. It is None if the key is absent."""

    warnings: tuple[str, ...] = ()
    """If a key is absent from a past state: that its record has expired since."""

    breaks: tuple[str, ...] = ()
    """If a historical read finds no such key: the breaks in which it may have been lost."""

    foreign: bool = False
    """Whether another program has answered, such as a proxy. To a write, that causes an `OutcomeUnknownError`."""

    retry_after: float = 0.0
    """How many seconds the server asks you to wait."""


class UnauthorizedError(RefusedError):
    """The token or the password is missing or wrong."""


class ForbiddenError(RefusedError):
    """The caller lacks the right."""


class NotFoundError(RefusedError):
    """The key, the table or the transaction does not exist. With the reason `NO_SUCH_MOMENT`, the time or the block."""


class DuplicateKeyError(RefusedError):
    """The key of a write-once table already has another value."""


class ErasedError(RefusedError):
    """The value was erased."""


class ConflictError(RefusedError):
    """A condition failed, a key stayed locked, or the transaction was aborted. Read again, and then write again."""


class UnreachableError(Error):
    """No server answered. Nothing was written."""


class ConnectError(UnreachableError):
    """The last attempt got no connection."""


class TlsError(ConnectError):
    """The TLS handshake failed, so waiting does not help."""


class MalformedAnswerError(Error):
    """The answer does not follow the protocol, or does not fit the question."""


class OutcomeUnknownError(Error):
    """The write may have been done, or a verified write is not proved. `__cause__` is the last failure."""

    retry_safe = False

    request_id: str | None = None
    """Repeat the write with this id. You get its commit if it was done, and otherwise it is done now."""

    transaction_id: str | None = None
    """The id of a verified transaction that is not proved."""


class VerificationError(Error):
    """The server has not proved its answer."""


class UnprovedError(VerificationError):
    """A receipt or a checkpoint is not valid, or it proves something else."""

    def __init__(self, message: str, evidence: str = "") -> None:
        super().__init__(message)
        self.evidence = evidence
        """What the server sent."""


class SignatureError(UnprovedError):
    """A checkpoint lacks valid signatures of your keys. The ledger's key may have been rotated."""


class HistoryError(VerificationError):
    """A signed checkpoint does not continue the remembered one. Keep the `note` of both as evidence."""

    remembered: Checkpoint
    received: Checkpoint


class LedgerConflictError(HistoryError):
    """The history was forked or rewound."""

    convicted: Sequence[str] = ()
    """The ids of the keys that have signed two different histories of the same size."""


class StaleCheckpointError(HistoryError):
    """The server answers from the same history, but from an older state than the remembered one."""
