"""Remembers the newest trusted checkpoint of each ledger. The ledger None is the only one, or shard 0."""

import os
import sys
import threading
from pathlib import Path

from ._verifier import Checkpoint, Refused, saved_note, saved_text

if sys.platform == "win32":
    import msvcrt
else:
    import fcntl

# A file lock belongs to the whole process, so threads need a lock of their own.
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
        """Returns False if somebody else has replaced the expected checkpoint in the meantime."""
        with self._lock:
            if not _same(self.load(ledger), expected):
                return False
            self._checkpoints[ledger] = new
            return True


class FileStore:
    """Has the same files and locks as the Java client, so processes of both languages can share them."""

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
        """Like `MemoryStore.replace`. A crash leaves the old checkpoint or the new one."""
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
