"""Files that the ledger knows by their digests."""

import io
import tracemalloc
from pathlib import Path

import pytest

import blockdb
from blockdb import FileDigest

ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"


def test_a_file_is_recorded_once_and_checked_offline(db: blockdb.Client, keys: str, name: str, tmp_path: Path) -> None:
    (tmp_path / "a.pdf").write_bytes(b"abc")
    digest, other = FileDigest.of(tmp_path / "a.pdf"), FileDigest.of(io.BytesIO(b"abd"), "a.pdf")
    assert digest.json() == f'{{"sha256":"{ABC}","size":3,"name":"a.pdf"}}'
    db.create_table(name)
    first = digest.record(db, table=name)
    again = FileDigest(ABC, 3, "renamed").record(db, table=name, verify=True)
    assert (again.sequence, again.existing) == (first.sequence, True)
    assert other.check(db, table=name) is None
    assert other.check(db, ABC, table=name) is None
    with pytest.raises(blockdb.DuplicateKeyError):
        other.record(db, ABC, table=name)

    entry = digest.check(db, table=name)
    assert entry is not None
    offline = blockdb.verify_receipt(str(entry.receipt), keys).value
    assert (digest.matches(offline), other.matches(offline)) == (True, False)


def test_only_one_digest_and_one_size_match() -> None:
    def matches(text: str) -> bool:
        return FileDigest(ABC, 1, "").matches(text.replace("'", '"').replace("#", ABC).encode())

    assert matches("{'by':{'size':4}, 'size': 1, 'sha256':'#'}")
    wrong = [f"{{'sha256':'#','size':{size}}}" for size in ("2", "'1'", "1.0", "true", "2,'size':1")]
    assert [text for text in [*wrong, "{'size':1}", "[['sha256','#'],['size',1]]", "null", ""] if matches(text)] == []
    with pytest.raises(ValueError, match="no value"):
        FileDigest(ABC, 1, "").matches(None)
    with pytest.raises(TypeError, match="found str"):
        FileDigest(ABC, 1, "").matches("{}")  # type: ignore[arg-type]


def test_a_large_file_needs_little_memory(tmp_path: Path) -> None:
    with (tmp_path / "large").open("wb") as file:
        file.truncate(32 << 20)
    tracemalloc.start()
    try:
        assert FileDigest.of(tmp_path / "large").size == 32 << 20
        assert tracemalloc.get_traced_memory()[1] < 4 << 20
    finally:
        tracemalloc.stop()
