"""Records files of any size in the ledger by their SHA-256 digests."""

import hashlib
import json
import os
import re
from dataclasses import asdict, dataclass
from typing import IO, Any

from ._client import Client
from ._model import DEFAULT, Commit, Data, Entry
from .errors import DuplicateKeyError


@dataclass(frozen=True)
class FileDigest:
    """A file's digest, size and name, which represent the file in the ledger.

    The file itself is stored elsewhere. `matches` and `check` ignore the name.
    """

    sha256: str
    size: int
    name: str

    def __post_init__(self) -> None:
        if not re.fullmatch("[0-9a-f]{64}", self.sha256) or type(self.size) is not int or self.size < 0:
            raise ValueError(f"expected 64 lowercase hex digits and a size from 0, found {self!r}")

    @classmethod
    def of(cls, file: str | os.PathLike[str] | IO[bytes], name: str | None = None) -> "FileDigest":
        """Hashes a file, or the rest of a binary stream, in constant memory. A stream requires `name`."""
        if isinstance(file, str | os.PathLike):
            with open(file, "rb") as stream:
                return cls.of(stream, os.path.basename(file) if name is None else name)
        if name is None:
            raise ValueError("a stream has no name: pass name=")
        digest, size = hashlib.sha256(), 0
        while (chunk := file.read(1 << 16)) != b"":
            digest.update(chunk)
            size += len(chunk)
        return cls(digest.hexdigest(), size, name)

    def json(self) -> str:
        """Returns the JSON value that records the file, for use in a put, batch or transaction."""
        return json.dumps(asdict(self), separators=(",", ":"), ensure_ascii=False)

    def matches(self, value: bytes | None) -> bool:
        """Returns whether a value, such as that of a verified receipt, is a JSON object with this digest and size."""
        if value is None:
            raise ValueError("the entry has no value to compare: it is deleted, erased or withheld")
        if not isinstance(value, bytes | bytearray):
            raise TypeError(f"expected the bytes of a value, such as entry.value, found {type(value).__name__}")
        try:
            pairs = json.loads(value.decode(), object_pairs_hook=tuple, parse_float=str)
        except (ValueError, RecursionError):
            return False
        found = dict(pairs) if isinstance(pairs, tuple) and len(dict(pairs)) == len(pairs) else {}
        return found.get("sha256") == self.sha256 and type(found.get("size")) is int and found["size"] == self.size

    def record(self, db: Client, key: Data | None = None, *, table: str = DEFAULT, **options: Any) -> Commit:
        """Writes this digest to the ledger. The key defaults to `sha256`, and `options` are those of `Client.put`.

        If a write-once key already records the same file, even under another name, the original commit is returned.
        """
        key = self.sha256 if key is None else key
        try:
            return db.put(key, self.json(), table=table, **options)
        except DuplicateKeyError:
            # The lookup needs no verification: the second put verifies the value if `options` request that.
            first = self.check(db, key, table=table, verify=False)
            if first is None:
                raise
            return db.put(key, first.text, table=table, **options)

    def check(self, db: Client, key: Data | None = None, *, table: str = DEFAULT, **options: Any) -> Entry | None:
        """Returns the key's entry if it records this file, and otherwise None.

        The key defaults to `sha256`. The entry is read and verified by `Client.get`, which receives `options`.
        """
        entry = db.get(self.sha256 if key is None else key, table=table, **options)
        return entry if entry and self.matches(entry.value) else None
