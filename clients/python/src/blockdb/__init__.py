"""A client of BlockDB that checks the proof of what it reads and writes. Begin with `Client`."""

from ._author import Author
from ._client import Client
from ._diff import ChangeEvent, ChangeKind, DiffSum, DiffTotals, FieldChange, RecordChange
from ._file_digest import FileDigest
from ._model import At, Commit, Data, Delete, Entry, Erasure, Gap, Group, Place, Put, Table, Verdict, quote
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
    "At",
    "Author",
    "ChangeEvent",
    "ChangeKind",
    "Checkpoint",
    "Client",
    "Commit",
    "ConflictError",
    "ConnectError",
    "Data",
    "Delete",
    "DiffSum",
    "DiffTotals",
    "DuplicateKeyError",
    "Entry",
    "ErasedError",
    "Erasure",
    "Error",
    "FieldChange",
    "FileDigest",
    "ForbiddenError",
    "Gap",
    "Group",
    "HistoryError",
    "Keys",
    "LedgerConflictError",
    "MalformedAnswerError",
    "NotFoundError",
    "OutcomeUnknownError",
    "Place",
    "Put",
    "RecordChange",
    "RefusedError",
    "SignatureError",
    "StaleCheckpointError",
    "Table",
    "TlsError",
    "Transaction",
    "UnauthorizedError",
    "UnprovedError",
    "UnreachableError",
    "Verdict",
    "VerificationError",
    "Watch",
    "quote",
    "verify_receipt",
]
