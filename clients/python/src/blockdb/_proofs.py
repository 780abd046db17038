"""Adapts the standalone verifier to the `cryptography` package and to the client's types. It sends no requests."""

import functools
import os
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from . import _verifier as verifier
from ._model import Entry, to_time
from .errors import UnprovedError

Signer = str | os.PathLike[str]
Keys = Signer | Iterable[Signer]
"""The ledger's public keys: a string, the `Path` of a file, or an iterable of these with one item for each signer.

A key list (the output of `blockdb-cli key list`) names all signers, and cannot be combined with other keys.
"""


# Cache successful checks, because many responses share a checkpoint. A failure raises and is not cached, so only valid
# signatures can fill the cache.
@functools.lru_cache(maxsize=1024)
def _check_signature(public_key: bytes, message: bytes, signature: bytes) -> None:
    Ed25519PublicKey.from_public_bytes(public_key).verify(signature, message)


def signature_holds(public_key: bytes, message: bytes, signature: bytes) -> bool:
    try:
        _check_signature(public_key, message, signature)
    except InvalidSignature:
        return False
    return True


def read_signers(keys: Keys) -> list[list[str]]:
    """Returns the public keys grouped by signer. In a single string or file, each paragraph is one signer."""

    def text_of(signer: Signer) -> str:
        text = signer if isinstance(signer, str) else verifier.saved_text(Path(signer).read_bytes())
        return "\n".join(verifier.bare_lines(text)).strip()

    single = isinstance(keys, str | os.PathLike)
    texts = [text_of(keys)] if isinstance(keys, str | os.PathLike) else list(map(text_of, keys))
    try:
        listed = verifier.listed_signers(texts)
    except verifier.Refused as refused:
        raise ValueError(f"keys: {verifier.printable(refused)}") from None
    return listed or [verifier.keys_in(text) for text in (re.split("\n\n+", texts[0]) if single else texts)]


def ledger_id(name: str) -> str:
    """Returns the ledger id contained in a checkpoint's origin or in a public key."""
    return name.split("+")[0][-32:]


def keyring_of(signers: list[list[str]], threshold: int) -> verifier.Keyring:
    try:
        keyring = verifier.Keyring(signers, threshold, signature_holds)
        ledgers = set(map(ledger_id, keyring.ledgers))
        verifier.require(len(ledgers) == len(keyring.ledgers), "keys of one ledger have different names")
        return keyring
    except verifier.Refused as refused:
        raise ValueError(
            f"keys, threshold: {refused}. Pass the text that `blockdb-cli key` prints, the pathlib.Path of a file "
            "with that text, or a list with the keys of each signer"
        ) from None


@contextmanager
def proving(what: str, evidence: str) -> Iterator[None]:
    """Converts the verifier's `Refused` exception within the `with` block to an `UnprovedError`."""
    try:
        yield
    except verifier.Refused as refused:
        raise UnprovedError(f"{what} is not valid: {verifier.printable(refused)}", evidence) from refused


def to_entry(placed: verifier.Placed, value: bytes | None, proof: str) -> Entry:
    header, sequence, entry = placed
    return Entry(
        table=entry.table,
        key=entry.key,
        value=value,
        deleted=entry.kind == 2,
        sequence=sequence,
        ledger_id=header.ledger_id,
        height=header.height,
        timestamp=to_time(header.timestamp),
        expires_at=to_time(entry.expires_at or None),
        author=entry.author or None,
        receipt=proof,
    )


def read_policy(witnesses: str | os.PathLike[str]) -> verifier.Policy:
    text = witnesses if isinstance(witnesses, str) else verifier.saved_text(Path(witnesses).read_bytes())
    try:
        return verifier.Policy(text, signature_holds)
    except verifier.Refused as refused:
        raise ValueError(str(refused)) from None


def verify_receipt(
    receipt: str | bytes,
    keys: Keys,
    *,
    threshold: int = 1,
    witnesses: str | os.PathLike[str] | None = None,
    stamp_ca: os.PathLike[str] | None = None,
    consistency: str | bytes | None = None,
) -> Entry:
    """Verifies a saved receipt offline, and returns the entry that it proves.

    Check that the entry has the table and key that you expect. This function remembers no checkpoint.

    Args:
        witnesses: Requires cosignatures. It is a C2SP tlog-policy or a list of witness keys, as a string or a `Path`.
        stamp_ca: Requires a trusted timestamp that chains to a root certificate in this PEM file. The program `openssl`
            checks it.
        consistency: The output of `blockdb-cli prove-consistency --from RECEIPT --to KEY_LIST`. It is needed if `keys`
            is a key list in which the receipt's signing key is retired.
    """
    policy = None if witnesses is None else read_policy(witnesses)
    text = verifier.saved_json(receipt if isinstance(receipt, str) else verifier.saved_text(receipt))
    keyring = keyring_of(read_signers(keys), threshold)
    with proving("the receipt", text):
        given = verifier.saved_text(consistency) if isinstance(consistency, bytes) else consistency
        retired = verifier.RetiredKeys.with_proofs([] if given is None else [given])
        proved = verifier.Receipt(text, keyring.for_the_past(retired))
        verifier.endorsements(proved.checkpoint, policy, None if stamp_ca is None else os.fspath(stamp_ca))
    return to_entry(proved.placed, proved.value, text)
