"""A client of BlockDB that checks the proof of what it reads. Begin with `Client`."""

from ._client import Client
from ._model import Commit, Data, Delete, Entry, Put, Table, quote
from ._proofs import Keys, verify_receipt
from ._transaction import Transaction
from ._verifier import Checkpoint
from ._watch import Watch
from .errors import (
    ConflictError,
    ConnectError,
    DuplicateKeyError,
    ErasedError,
    Error,
    ForbiddenError,
    HistoryError,
    LedgerConflictError,
    MalformedAnswerError,
    NotFoundError,
    OutcomeUnknownError,
    RefusedError,
    SignatureError,
    StaleCheckpointError,
    TlsError,
    UnauthorizedError,
    UnprovedError,
    UnreachableError,
    VerificationError,
)

__all__ = [
    "Checkpoint",
    "Client",
    "Commit",
    "ConflictError",
    "ConnectError",
    "Data",
    "Delete",
    "DuplicateKeyError",
    "Entry",
    "ErasedError",
    "Error",
    "ForbiddenError",
    "HistoryError",
    "Keys",
    "LedgerConflictError",
    "MalformedAnswerError",
    "NotFoundError",
    "OutcomeUnknownError",
    "Put",
    "RefusedError",
    "SignatureError",
    "StaleCheckpointError",
    "Table",
    "TlsError",
    "Transaction",
    "UnauthorizedError",
    "UnprovedError",
    "UnreachableError",
    "VerificationError",
    "Watch",
    "quote",
    "verify_receipt",
]
