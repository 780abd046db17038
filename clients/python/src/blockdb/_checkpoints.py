"""Stores the latest trusted checkpoint of each ledger. The ledger id None means the only ledger, or shard 0."""

import os
import sys
import threading
from pathlib import Path

from ._verifier import Checkpoint, Refused, saved_note, saved_text

if sys.platform == "win32":
    import msvcrt
else:
    import fcntl

# A file lock is held by the whole process, so this lock provides mutual exclusion between threads.
_WITHIN_THIS_PROCESS = threading.Lock()


def _same(one: Checkpoint | None, other: Checkpoint | None) -> bool:
    return (one and one.note) == (other and other.note)


class MemoryStore:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._checkpoints: dict[str | None, Checkpoint] = {}

    def load(self, ledger: str | None) -> Checkpoint | None:
        return self._checkpoints.get(ledger)

    def replace(self, ledger: str | None, expected: Checkpoint | None, new: Checkpoint) -> bool:
        """Stores `new` if the stored checkpoint still equals `expected` (compare-and-set). Returns whether it did."""
        with self._lock:
            if not _same(self.load(ledger), expected):
                return False
            self._checkpoints[ledger] = new
            return True


class FileStore:
    """Stores checkpoints in files. The format and locking are those of the Java client, so both can share the files."""

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._path = Path(path).absolute()

    def _file(self, ledger: str | None) -> Path:
        return Path(f"{self._path}.{ledger}") if ledger else self._path

    def load(self, ledger: str | None) -> Checkpoint | None:
        file = self._file(ledger)
        try:
            return Checkpoint(saved_note(saved_text(file.read_bytes())))
        except FileNotFoundError:
            return None
        except Refused as refused:
            raise OSError(
                f"{file} should hold the newest trusted checkpoint, but {refused}. "
                "Restore a copy, or delete the file to accept the next checkpoint without comparison"
            ) from None

    def replace(self, ledger: str | None, expected: Checkpoint | None, new: Checkpoint) -> bool:
        """Stores `new` if the stored checkpoint still equals `expected` (compare-and-set). Returns whether it did.

        The file is replaced atomically, so a crash leaves either the old or the new checkpoint.
        """
        file = self._file(ledger)
        with _WITHIN_THIS_PROCESS, open(f"{file}.lock", "wb") as lock:
            if sys.platform == "win32":
                msvcrt.locking(lock.fileno(), msvcrt.LK_LOCK, 1)
            else:
                fcntl.lockf(lock, fcntl.LOCK_EX)
            if not _same(self.load(ledger), expected):
                return False
            with open(f"{file}.new", "wb") as written:
                written.write(new.note.encode())
                written.flush()
                os.fsync(written.fileno())
            os.replace(written.name, file)
            if sys.platform != "win32":
                directory = os.open(file.parent, os.O_RDONLY)
                try:
                    os.fsync(directory)
                finally:
                    os.close(directory)
            return True
