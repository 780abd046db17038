#!/usr/bin/env python3
"""Verifies BlockDB's receipts, state proofs and consistency proofs offline, using only the public keys.

This script was written from the specification, docs/internals/LEDGER.md, and shares no code with the server. It needs
only the standard library of Python 3.8 or newer, and is short enough for an auditor to read before using it. The Python
client uses the same file as its verifier.

  verify_receipt.py receipt RECEIPT.json --key VKEY[,VKEY...] [--key ...] [--threshold K] [--value FILE]
      [--witnesses POLICY] [--stamp-ca ROOTS.pem]
  verify_receipt.py consistency OLD.note PROOF.json [--checkpoint NEW.note] --key VKEY[,VKEY...] [--key ...]
      [--threshold K]
  verify_receipt.py state PAGES.jsonl --key VKEY[,VKEY...] [--key ...] [--threshold K] [--table TABLE]
      [--get KEY | --history KEY | --prefix P | --from A --to B] [--key-encoding base64|hex]
      [--at HEIGHT] [--at-least HEIGHT]

RECEIPT.json may also be a transaction's bundle. The file name '-' reads standard input.

Each --key gives the public keys of one signer (server), including retired ones, separated by commas or line feeds, or
names a file that contains them. With a threshold above 1, a single --key may list all signers: one per line, or one per
paragraph if there are empty lines. The keys may belong to several ledgers, and the threshold applies to each ledger.

--key may also be the output of 'blockdb-cli key list', which names all signers and each retired key's last valid block.
A retired key's signature is fully proved only with --consistency, the output of 'prove-consistency --to KEY_LIST'.

POLICY is a C2SP tlog-policy, or a list of the keys of witnesses that must all have cosigned. --stamp-ca requires a
trusted timestamp, and runs the program openssl to check it.

PROOF.json is {"old_size": m, "new_size": n, "proof": ["base64", ...], "checkpoint": "the newer note"}. The last field
is optional.

Exit status: 0 valid, 1 not valid, 2 wrong usage, 3 a file cannot be read, so nothing was checked.

A receipt proves that the signed history contains this entry at this position. It does not prove that there is no newer
entry, that another key is absent, that a list is complete, that a write-once key was written only once, or that the
entry has not expired or been erased since. The entry's time comes only from the writer's clock.

A state proof shows a key's newest entry, a key's absence, a whole history or a whole list. PAGES.jsonl comes from the
--proof option of get, history or scan. The options state the query that the proof must answer; the default is all keys.
A valid proof of absence also has the exit status 0.

With shards, checking a list needs a public key of each shard, and HEIGHT has one number for each shard, such as
12.40.7. PAGES.jsonl may then also contain transactions that committed within those heights, but wrote some of their
entries in later blocks.
"""

from __future__ import annotations

import argparse
import base64
import binascii
import calendar
import contextlib
import copy
import datetime
import functools
import hashlib
import heapq
import io
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterable, Iterator, NamedTuple, NoReturn, Sequence, Tuple, TypeVar

NUMBER_MAX = 2**53 - 1
EMPTY_ROOT = hashlib.sha256(b"").digest()

T = TypeVar("T")
Point = Tuple[int, int, int, int]
# A function that verifies an Ed25519 signature, given the public key, the message and the signature.
SignatureCheck = Callable[[bytes, bytes, bytes], bool]


class Refused(Exception):
    """A check failed. The message names the violated rule."""


class Unreadable(Refused):
    """The input cannot be parsed, so it is neither proved nor disproved."""


@contextlib.contextmanager
def reading() -> Iterator[None]:
    """Marks a block or function as parsing code: a `Refused` exception within it becomes `Unreadable`."""
    try:
        yield
    except Refused as refused:
        raise Unreadable(str(refused)) from None


def require(condition: object, why: str) -> None:
    if not condition:
        raise Refused(why)


def present(value: T | None, why: str) -> T:
    if value is None:
        raise Refused(why)
    return value


# ---- Ed25519, verification only (RFC 8032, 5.1.7, without the cofactor)

P = 2**255 - 19
L = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, P - 2, P) % P
SQRT_MINUS_1 = pow(2, (P - 1) // 4, P)


def point_add(p: Point, q: Point) -> Point:
    """Adds two points in extended coordinates (X, Y, Z, T)."""
    a = (p[1] - p[0]) * (q[1] - q[0]) % P
    b = (p[1] + p[0]) * (q[1] + q[0]) % P
    c = 2 * p[3] * q[3] * D % P
    d = 2 * p[2] * q[2] % P
    e, f, g, h = b - a, d - c, d + c, b + a
    return e * f % P, g * h % P, f * g % P, e * h % P


def point_multiply(scalar: int, point: Point) -> Point:
    result = (0, 1, 1, 0)
    while scalar > 0:
        if scalar & 1:
            result = point_add(result, point)
        point = point_add(point, point)
        scalar >>= 1
    return result


def point_decode(encoded: bytes) -> Point | None:
    """Decodes a point from 32 bytes; returns None if they are invalid (RFC 8032, 5.1.3)."""
    y = int.from_bytes(encoded, "little")
    sign = y >> 255
    y &= (1 << 255) - 1
    if y >= P:
        return None
    x2 = (y * y - 1) * pow(D * y * y + 1, P - 2, P) % P
    if x2 == 0:
        return None if sign else (0, y, 1, 0)
    x = pow(x2, (P + 3) // 8, P)
    if (x * x - x2) % P != 0:
        x = x * SQRT_MINUS_1 % P
    if (x * x - x2) % P != 0:
        return None
    if x & 1 != sign:
        x = P - x
    return x, y, 1, x * y % P


def point_encode(point: Point) -> bytes:
    inverse = pow(point[2], P - 2, P)
    x, y = point[0] * inverse % P, point[1] * inverse % P
    return (y | (x & 1) << 255).to_bytes(32, "little")


BASE = present(point_decode((4 * pow(5, P - 2, P) % P).to_bytes(32, "little")), "the base point is wrong")


def has_small_order(point: Point) -> bool:
    for _ in range(3):
        point = point_add(point, point)
    return point_encode(point) == point_encode((0, 1, 1, 0))


@functools.lru_cache(maxsize=256)  # The pages of a proof often have the same checkpoint.
def signature_holds(public_key: bytes, message: bytes, signature: bytes) -> bool:
    if len(signature) != 64:
        return False
    r, s = signature[:32], int.from_bytes(signature[32:], "little")
    a = point_decode(public_key)
    if a is None or s >= L:
        return False
    k = int.from_bytes(hashlib.sha512(r + public_key + message).digest(), "little") % L
    minus_a = (P - a[0], a[1], a[2], P - a[3])
    return point_encode(point_add(point_multiply(s, BASE), point_multiply(k, minus_a))) == r


# ---- Text


def canonical_base64(text: Any, what: str) -> bytes:
    require(isinstance(text, str), what + " is not a string")
    try:
        raw = binascii.a2b_base64(text)
        if binascii.b2a_base64(raw, newline=False).decode("ascii") == text:
            return raw
        base64.b64decode(text, validate=True)  # Slow, and called only to choose the error message.
    except (ValueError, binascii.Error):
        raise Refused(what + " is not base64") from None
    raise Refused(what + " is not canonical base64")


def is_control(character: str) -> bool:
    code = ord(character)
    return code < 0x20 or 0x7F <= code <= 0x9F


def check_text(text: str, what: str) -> None:
    require(not any(is_control(c) for c in text), what + " has a control character")


# ---- Keys and checkpoints


class NoteKey:
    """A named Ed25519 public key for signed notes. Its type is 1 for a log, and 4 for a witness.

    With `allow_unknown`, as in a witness policy, a key of another type is accepted, but none of its signatures count.
    """

    def __init__(self, text: str, kind: int, *, allow_unknown: bool = False) -> None:
        match = re.fullmatch(r"([^\s+]+)\+([0-9a-f]{8})\+([A-Za-z0-9+/=]+)", text)
        self.name, self.key_id, encoded = present(
            match, "a verifier key does not have the form name+key_id+base64"
        ).groups()
        typed = canonical_base64(encoded, "verifier key")
        self.text, self.public_key = text, typed[1:]
        self.unknown = len(typed) > 0 and typed[0] not in (1, 4)
        if allow_unknown and self.unknown:
            return  # Each type defines its own key_id, so this one cannot be checked.
        require(
            len(typed) == 33 and typed[0] == kind, f"a verifier key is not an Ed25519 key of 32 bytes and type {kind}"
        )
        require(
            hashlib.sha256(self.name.encode() + b"\n" + typed).hexdigest()[:8] == self.key_id,
            "the key_id of a verifier key does not match the key",
        )
        point = present(point_decode(self.public_key), "a public key is not a point of the curve")
        require(not has_small_order(point), "a public key has small order")


class KeyEnd(NamedTuple):
    """The last valid tree of a retired key, from a key list. The key's signatures count only for that tree's blocks."""

    size: int
    root: bytes
    stolen: bool


class VerifierKey(NoteKey):
    """A ledger's public key. A retired key from a key list has the form "VKEY until SIZE ROOT [stolen]"."""

    def __init__(self, text: str) -> None:
        key, until, end = text.partition(" until ")
        super().__init__(key, 1)
        check_origin(self.name)
        self.end: KeyEnd | None = None
        if until:
            found = re.fullmatch(r"([1-9][0-9]{0,15}) (\S{43}=)( stolen)?", end)
            size, root, stolen = present(found, f"the end of key {self.key_id} is not a size and a root").groups()
            self.end = KeyEnd(int(size), canonical_base64(root, "a root of the key list"), bool(stolen))
            require(self.end.size <= NUMBER_MAX and len(self.end.root) == 32, f"the end of key {self.key_id} is wrong")


class RetiredKeys:
    """Allows retired keys to count in proofs about the past (LEDGER.md, section Key list).

    `paths` returns the candidate consistency proofs from a checkpoint to a key's last valid tree. If a checkpoint can
    be neither proved nor disproved, the reason is added to `unproved`. If `unproved` is None, such a checkpoint is
    rejected.
    """

    def __init__(
        self, paths: Callable[[Checkpoint, KeyEnd], list[list[bytes]]], unproved: list[str] | None = None
    ) -> None:
        self.paths, self.unproved = paths, unproved

    @staticmethod
    def with_proofs(texts: Iterable[str], unproved: list[str] | None = None) -> RetiredKeys:
        """Creates an instance that uses the given outputs of 'blockdb-cli prove-consistency'."""
        with reading():
            found = [parse_json(line) for text in texts for line in saved_lines(text)]
            require(all({"old_size", "new_size", "proof"} <= set(each) for each in found), "it is no consistency proof")
            proofs = [((number(each, "old_size"), number(each, "new_size")), hashes(each, "proof")) for each in found]
        return RetiredKeys(
            lambda checkpoint, end: [path for sizes, path in proofs if sizes == (checkpoint.tree_size, end.size)],
            unproved,
        )

    def leave_open(self, reason: str) -> None:
        reasons = present(self.unproved, reason)
        if reason not in reasons:
            reasons.append(reason)


def check_origin(text: str) -> None:
    require(re.fullmatch(r"[!-*,-~]+/[0-9a-f]{32}", text), "the origin does not have the form <name>/<ledger id>")


class Signers:
    """One ledger's trusted signers, each a list of public keys, and the number of signers that must have signed."""

    def __init__(self, signers: list[list[str]], threshold: int, holds: SignatureCheck = signature_holds) -> None:
        require(1 <= threshold <= len(signers), "the threshold is not 1 to the number of signers")
        require(all(signers), "a signer has no key")
        self.signers = [[VerifierKey(key) for key in keys] for keys in signers]
        self.threshold, self.holds = threshold, holds
        every = [key for keys in self.signers for key in keys]
        require(len({key.key_id for key in every}) == len(every), "two keys have the same key_id")
        require(len({key.name for key in every}) == 1, "the keys belong to different ledgers")
        ends = {key.end[:2] for key in every if key.end}
        require(len(dict(ends)) == len(ends), "the key list has two roots for one size")
        self.name = every[0].name
        self.retired: RetiredKeys | None = None  # If None, only current keys count.

    def count(self, keys: list[VerifierKey]) -> int:
        """Returns the number of signers that own at least one of the given keys."""
        return sum(any(key in keys for key in own) for own in self.signers)


class Keyring:
    """The `Signers` of each ledger for which keys were given. A signer may have keys of several ledgers."""

    def __init__(self, signers: list[list[str]], threshold: int, holds: SignatureCheck = signature_holds) -> None:
        require(signers and all(signers), "a signer has no key")
        self.ledgers: dict[str, Signers] = {}
        for name in {key.split("+")[0] for keys in signers for key in keys}:
            own = [[key for key in keys if key.split("+")[0] == name] for keys in signers]
            self.ledgers[name] = Signers([keys for keys in own if keys], threshold, holds)

    def all_keys(self) -> list[VerifierKey]:
        return [key for ledger in self.ledgers.values() for keys in ledger.signers for key in keys]

    def for_the_past(self, retired: RetiredKeys) -> Keyring:
        """Returns a copy of this keyring in which a retired key counts up to its last valid tree."""
        past = copy.copy(self)
        past.ledgers = {name: copy.copy(signers) for name, signers in self.ledgers.items()}
        for signers in past.ledgers.values():
            signers.retired = retired
        return past

    def of(self, note: Any) -> Signers:
        origin = parse_checkpoint(note).origin
        require(origin in self.ledgers, f"the checkpoint belongs to ledger {origin}, and no key does")
        return self.ledgers[origin]


class Checkpoint:
    """A ledger's signed block count (`tree_size`) and Merkle `root`, parsed from `note`. `verify` checks signatures."""

    @reading()
    def __init__(self, note: Any) -> None:
        require(isinstance(note, str), "the checkpoint is missing, or is not a string")
        try:
            note.encode("utf-8")
        except UnicodeEncodeError:
            raise Refused("the checkpoint has a lone surrogate") from None
        check_text(note.replace("\n", ""), "the checkpoint")
        self.note: str = note
        blank = note.rfind("\n\n")
        require(blank >= 0, "the checkpoint has no blank line")
        self.text, lower = self.note[: blank + 1], self.note[blank + 2 :]
        require(
            not self.text.startswith("\n") and "\n\n" not in self.text,
            "the checkpoint has an empty line within its text",
        )
        lines = self.text.split("\n")[:-1]
        require(len(lines) >= 3, "the checkpoint has fewer than three lines")
        self.origin = lines[0]
        check_origin(self.origin)
        require(
            re.fullmatch(r"0|[1-9][0-9]{0,15}", lines[1]) and int(lines[1]) <= NUMBER_MAX,
            "the tree size is not a valid number",
        )
        self.tree_size = int(lines[1])
        self.root = canonical_base64(lines[2], "the root")
        require(len(self.root) == 32, "the root does not have 32 bytes")
        require(self.tree_size > 0 or self.root == EMPTY_ROOT, "the root of an empty tree is wrong")
        require(lower.endswith("\n"), "the checkpoint does not end with a signature and a line feed")
        lines = lower[:-1].split("\n")
        require(len(lines) <= 64, "the checkpoint has more than 64 signature lines")
        self.signatures = [self.signature_line(line) for line in lines]

    @staticmethod
    def signature_line(line: str) -> tuple[str, str, bytes]:
        parts = line.split(" ")
        require(
            len(parts) == 3 and parts[0] == "\u2014", "a signature line does not have the form '\u2014 name base64'"
        )
        name = parts[1]
        require(name and "+" not in name and not any(c.isspace() for c in name), "a signature line has no key name")
        raw = canonical_base64(parts[2], "a signature line")
        require(len(raw) >= 5, "a signature line has fewer than 5 bytes")
        return name, raw[:4].hex(), raw[4:]

    def lines_of(self, name: str, key_id: str) -> list[bytes]:
        return [line[2] for line in self.signatures if line[:2] == (name, key_id)]

    def verify(self, signers: Signers, with_ends: bool = True) -> None:
        """Checks that enough signers have signed this checkpoint, and otherwise raises `Refused`.

        `with_ends=False` counts retired keys like current ones. Use it only if this checkpoint is also proved to be a
        prefix of a fully verified checkpoint.
        """
        require(
            self.origin == signers.name, f"the checkpoint belongs to ledger {self.origin}, the keys to {signers.name}"
        )
        signed = []
        for key in itertools.chain(*signers.signers):
            for signature in self.lines_of(key.name, key.key_id):
                require(
                    signers.holds(key.public_key, self.text.encode(), signature),
                    f"the signature of key {key.key_id} is invalid",
                )
                signed.append(key)
        current = [key for key in signed if not (key.end and with_ends)]
        if signers.count(current) >= signers.threshold:
            return
        in_time = [key for key in signed if not key.end or key.end.size >= self.tree_size]
        if not signers.retired or signers.count(in_time) < signers.threshold:
            raise Refused(self.too_few(signers, signed, in_time if signers.retired else current))
        self.verify_retired(signers, in_time, signers.retired)

    def verify_retired(self, signers: Signers, keys: list[VerifierKey], retired: RetiredKeys) -> None:
        """Checks that this checkpoint is a prefix of the last valid trees of the retired keys that signed it.

        One consistency proof suffices, because the smallest of those trees is a prefix of the others.
        """
        end = min(key.end for key in keys if key.end)
        who = "retired key " + ", ".join(key.key_id for key in keys if key.end)
        paths = [[]] if end.size == self.tree_size else retired.paths(self, end)
        if not paths:
            missing = f"there is no consistency proof from its {self.tree_size} blocks to the {end.size} of the list"
            honest = [key for key in keys if not (key.end and key.end.stolen)]
            stolen = ", ".join(key.key_id for key in keys if key not in honest)
            require(signers.count(honest) >= signers.threshold, f"stolen key {stolen} has signed it, and {missing}")
            retired.leave_open(f"{who} has signed it, and {missing}")
            return
        require(
            any(consistency_holds(self.tree_size, end.size, self.root, end.root, path) for path in paths),
            f"{who} has signed it, and it does not lead to the root that the key list has for {end.size} blocks. "
            "It belongs to another history, or the proof is wrong",
        )
        if self.text.count("\n") > 3:
            retired.leave_open(f"{who} has signed a seal or a confirmation, and no proof can vouch for those")

    def too_few(self, signers: Signers, signed: list[VerifierKey], counted: list[VerifierKey]) -> str:
        """Returns the error message for too few signers, which explains why some signatures do not count."""
        reason = f"{signers.count(counted)} signers have signed, {signers.threshold} are needed"
        for key in signed:
            if key.end and key not in counted:
                reason += f". Key {key.key_id} is {'stolen' if key.end.stolen else 'retired'}" + (
                    f": it counts up to {key.end.size} blocks, and has signed {self.tree_size}"
                    if key.end.size < self.tree_size
                    else ", and this answer needs a current key"
                )
        known = {key.key_id for key in itertools.chain(*signers.signers)}
        others = sorted({key_id for name, key_id, _ in self.signatures if name == self.origin} - known)
        if others:
            reason += f". Signed by another key, {', '.join(others)}. That is a rotation or a forgery: ask the owner"
        return reason


cached_checkpoint = functools.lru_cache(maxsize=16)(Checkpoint)


def parse_checkpoint(note: Any) -> Checkpoint:
    """Parses a checkpoint without checking its signatures. Results are cached, as many proofs share a checkpoint."""
    return cached_checkpoint(note) if isinstance(note, str) else Checkpoint(note)


# ---- Witnesses and timestamps, which are checked in addition to the ledger's own signatures

SECONDS_MAX = 253402300799  # the end of the year 9999


class Policy:
    """A witness policy: a C2SP tlog-policy, or a plain list of the keys of witnesses that must all have cosigned."""

    def __init__(self, text: str, holds: SignatureCheck = signature_holds) -> None:
        self.holds = holds
        self.logs: list[NoteKey] = []
        self.witnesses: dict[str, NoteKey] = {}
        self.groups: dict[str, tuple[int, list[str]]] = {}
        self.quorum: tuple[int, list[str]] | None = None
        lines = [
            re.findall(r"[^ \t]+", re.sub(r"(^|[ \t])#.*", "", line))
            for line in re.split(r"\r\n|\r|\n", text.lstrip("\ufeff"))
        ]
        plain = all("+" in word for words in lines for word in words)
        for index, words in enumerate(lines, 1):
            try:
                for line in [["witness", key, key] for key in words] if plain else filter(None, [words]):
                    self.add(line[0], line[1:])
            except Refused as refused:
                raise Unreadable(f"line {index} of the witness policy: {refused}") from None
        if plain and self.witnesses:
            self.quorum = len(self.witnesses), list(self.witnesses)
        if not self.quorum:
            raise Unreadable("the witness policy has no line 'quorum NAME', and is no list of keys")

    def add(self, kind: str, words: list[str]) -> None:
        known = {*self.witnesses, *self.groups}
        if kind in ("witness", "group") and words:
            require(words[0] != "none" and words[0] not in known, f"the name '{words[0]}' is taken")
        if kind == "log" and len(words) in (1, 2):
            self.logs.append(NoteKey(words[0], 1, allow_unknown=True))
        elif kind == "witness" and len(words) in (2, 3):
            key = NoteKey(words[1], 4, allow_unknown=True)
            require(all(key.public_key != each.public_key for each in self.witnesses.values()), "a key is listed twice")
            self.witnesses[words[0]] = key
        elif kind == "group" and len(words) >= 3:
            name, threshold, *members = words
            every = [member for _, others in self.groups.values() for member in others] + members
            require(known.issuperset(members), "no earlier line defines one of the members")
            require(len(set(every)) == len(every), "a member is listed twice")
            given = int(threshold) if re.fullmatch(r"[0-9]{1,6}", threshold) else 0
            needed = {"any": 1, "all": len(members)}.get(threshold, given)
            require(1 <= needed <= len(members), f"expected any, all or a number from 1 to {len(members)}")
            self.groups[name] = needed, members
        elif kind == "quorum" and len(words) == 1 and not self.quorum:
            require(words[0] == "none" or words[0] in known, f"no earlier line defines '{words[0]}'")
            self.quorum = int(words[0] != "none"), words
        else:
            raise Refused("expected log, witness, group or one quorum, with their arguments")

    def verify(self, checkpoint: Checkpoint) -> list[tuple[str, int]]:
        """Checks a checkpoint against this policy. Returns each cosigning witness's name and Unix time in seconds."""
        text, logged = checkpoint.text.encode(), not self.logs
        for key in self.logs:
            if key.unknown or key.name != checkpoint.origin:
                continue
            for line in checkpoint.lines_of(key.name, key.key_id):
                require(self.holds(key.public_key, text, line), f"the signature of key {key.key_id} is invalid")
                logged = True
        require(logged, "no log of the policy has signed the checkpoint")
        found: dict[str, tuple[str, int]] = {}
        for name, key in self.witnesses.items():
            if key.unknown:
                continue
            for line in checkpoint.lines_of(key.name, key.key_id):
                seconds = int.from_bytes(line[:8], "big")
                message = b"cosignature/v1\ntime %d\n" % seconds + text
                require(
                    seconds <= SECONDS_MAX and self.holds(key.public_key, message, line[8:]),
                    f"the cosignature of {key.name} is invalid",
                )
                found.setdefault(name, (key.name, seconds))
        met = set(found)
        for name, (needed, members) in self.groups.items():
            if len(met.intersection(members)) >= needed:
                met.add(name)
        needed, members = present(self.quorum, "the witness policy has no quorum")
        missing = ", ".join(
            key.name + (" (unknown key type)" if key.unknown else "")
            for name, key in self.witnesses.items()
            if name not in met
        )
        require(
            len(met.intersection(members)) >= needed,
            f"too few witnesses have cosigned the checkpoint; missing: {missing}",
        )
        return list(found.values())


def ber_values(data: bytes, depth: int = 0) -> Iterator[tuple[int, bytes, bytes]]:
    """Yields each ASN.1 BER value's tag, content and whole encoding, stopping at an end-of-contents marker."""
    while data and data[:2] != b"\0\0":
        require(len(data) >= 2 and depth < 32, "the time stamp is not in BER")
        body = 2 + max(0, data[1] - 0x80)
        if data[1] == 0x80:
            length = sum(len(whole) for _, _, whole in ber_values(data[body:], depth + 1))
        else:
            length = int.from_bytes(data[2:body], "big") if body > 2 else data[1]
        end = body + length + (2 if data[1] == 0x80 else 0)
        require(end <= len(data), "the time stamp is cut off")
        yield data[0], data[body : body + length], data[:end]
        data = data[end:]


def ber_contents(data: bytes, *tags: int) -> list[bytes]:
    """Returns the contents of the first BER values in `data`, which must have the given tags."""
    values = list(ber_values(data))[: len(tags)]
    require(tuple(tag for tag, _, _ in values) == tags, "the time stamp does not have the form of RFC 3161")
    return [content for _, content, _ in values]


def signed_content(token: bytes, roots: str, *arguments: str) -> bytes:
    """Verifies an RFC 3161 timestamp token with 'openssl cms', and returns the signed content.

    'openssl ts' is not used, because it rejects RSA-PSS and attribute certificates.
    """
    command = ["openssl", "cms", "-verify", "-binary", "-inform", "DER", "-certfile", roots, "-CAfile", roots]
    try:
        # OpenSSL would also trust the system's certificates, unless an empty directory replaces them.
        with tempfile.TemporaryDirectory() as empty:
            done = subprocess.run(
                [*command, "-CApath", empty, *arguments],
                input=token,
                env={**os.environ, "SSL_CERT_DIR": empty},
                capture_output=True,
                timeout=60,
                check=False,
            )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Unreadable(f"a time stamp needs the program openssl: {error}") from None
    reason = done.stderr.decode(errors="replace").strip().rpartition("\n")[2]
    require(done.returncode == 0, f"the time stamp is not valid: {reason}")
    return done.stdout


def stamped_time(content: bytes, checkpoint: Checkpoint) -> int:
    """Checks that an RFC 3161 TSTInfo is about the checkpoint, and returns its Unix time in seconds."""
    (info,) = ber_contents(content, 0x30)
    version, _, imprint, _, written = ber_contents(info, 0x02, 0x06, 0x30, 0x02, 0x18)
    require(version == b"\1", "the version of the time stamp is not 1")
    algorithm, digest = ber_contents(imprint, 0x30, 0x04)
    require(
        ber_contents(algorithm, 0x06)[0].hex() == "608648016503040201"
        and digest == hashlib.sha256(checkpoint.text.encode()).digest(),
        "the time stamp is of another checkpoint",
    )
    for extensions in (content for tag, content, _ in ber_values(info) if tag == 0xA1):
        for _, extension, _ in ber_values(extensions):
            critical = any(tag == 0x01 and flag != b"\0" for tag, flag, _ in ber_values(extension))
            # Accept the extension that marks a qualified timestamp (qcStatements), because it imposes no restriction.
            known = ber_contents(extension, 0x06)[0].hex() == "2b06010505070103"
            require(known or not critical, "the time stamp has a critical extension that this program does not know")
    seconds = present(re.fullmatch(rb"(\d{14})(\.\d+)?Z", written), "the time stamp has no time")[1]
    try:
        return calendar.timegm(time.strptime(seconds.decode(), "%Y%m%d%H%M%S"))
    except ValueError:
        raise Refused("the time stamp has no time") from None


def verify_stamp(checkpoint: Checkpoint, roots: str) -> int:
    """Verifies a checkpoint's trusted timestamp with openssl, and returns its Unix time in seconds.

    The certificates must have been valid at that time, rather than now.
    """
    if b"CERTIFICATE-----" not in read(os.path.abspath(roots)):
        raise Unreadable(f"{roots} has no certificate in PEM")
    responses = checkpoint.lines_of("rfc3161", "00000000")
    require(responses, "the checkpoint has no time stamp")
    (response,) = ber_contents(responses[0], 0x30)
    status, _ = ber_contents(response, 0x30, 0x30)
    require(ber_contents(status, 0x02)[0] in (b"\0", b"\1"), "the authority has refused the time stamp")
    token = list(ber_values(response))[1][2]
    seconds = stamped_time(signed_content(token, roots, "-noverify"), checkpoint)
    signed_content(token, roots, "-purpose", "timestampsign", "-partial_chain", "-attime", str(seconds))
    return seconds


def endorsements(checkpoint: Checkpoint, policy: Policy | None, roots: str | None) -> list[str]:
    """Checks a checkpoint's cosignatures and timestamp, where required, and returns output lines that describe them."""
    cosigned = policy.verify(checkpoint) if policy else []
    lines = [f"  witness:    {printable(name)}, at {moment(seconds * 10**6)}" for name, seconds in cosigned]
    return lines if roots is None else [*lines, f"  stamp:      {moment(verify_stamp(checkpoint, roots) * 10**6)}"]


# ---- Merkle trees (RFC 9162, 2.1.1, 2.1.3.2 and 2.1.4.2)


def leaf_hash(data: bytes) -> bytes:
    return hashlib.sha256(b"\x00" + data).digest()


def node_hash(left: bytes, right: bytes) -> bytes:
    return hashlib.sha256(b"\x01" + left + right).digest()


def inclusion_holds(leaf: bytes, index: int, size: int, path: list[bytes], root: bytes) -> bool:
    if not 0 <= index < size:
        return False
    fn, sn, node = index, size - 1, leaf
    for sibling in path:
        if sn == 0:
            return False
        if fn & 1 or fn == sn:
            node = node_hash(sibling, node)
            while not fn & 1 and fn:
                fn, sn = fn >> 1, sn >> 1
        else:
            node = node_hash(node, sibling)
        fn, sn = fn >> 1, sn >> 1
    return sn == 0 and node == root


def range_root(leaves: list[bytes], first: int, size: int, path: list[bytes]) -> bytes:
    """Computes the root of a Merkle tree of `size` leaves from the consecutive `leaves` that start at index `first`.

    `path` has the hashes of the subtrees outside that range, from left to right.
    """
    others = path[::-1]

    def root(begin: int, end: int) -> bytes:
        if end <= first or begin >= first + len(leaves):
            require(others, "a path is too short")
            return others.pop()
        if end - begin == 1:
            return leaves[begin - first]
        middle = begin + (1 << (end - begin - 1).bit_length() - 1)
        return node_hash(root(begin, middle), root(middle, end))

    require(0 <= first <= size - len(leaves), "the entries do not fit into their block")
    found = root(0, size) if size else EMPTY_ROOT
    require(not others, "a path is too long")
    return found


def consistency_holds(old_size: int, new_size: int, old_root: bytes, new_root: bytes, path: list[bytes]) -> bool:
    if not 0 <= old_size <= new_size <= NUMBER_MAX:
        return False
    if old_size == 0:
        return not path and old_root == EMPTY_ROOT and (new_size > 0 or new_root == EMPTY_ROOT)
    if old_size == new_size:
        return not path and old_root == new_root
    if not path:
        return False
    nodes = list(path)
    fn, sn = old_size - 1, new_size - 1
    while fn & 1:
        fn, sn = fn >> 1, sn >> 1
    # If the old tree's size is a power of two, the proof omits the old root, so start from that root.
    first = old_root if old_size & (old_size - 1) == 0 else nodes.pop(0)
    old_node = new_node = first
    for sibling in nodes:
        if sn == 0:
            return False
        if fn & 1 or fn == sn:
            old_node, new_node = node_hash(sibling, old_node), node_hash(sibling, new_node)
            while not fn & 1 and fn:
                fn, sn = fn >> 1, sn >> 1
        else:
            new_node = node_hash(new_node, sibling)
        fn, sn = fn >> 1, sn >> 1
    return sn == 0 and old_node == old_root and new_node == new_root


# ---- Block headers and entries


class Header:
    """A block header, parsed from its 112 bytes (LEDGER.md, section Block)."""

    def __init__(self, raw: bytes) -> None:
        require(len(raw) == 112, "the header does not have 112 bytes")
        require(raw[:3] == b"BDB", "the header does not begin with BDB")
        require(raw[3] == 1, f"the header's version is {raw[3]}: this verifier may be too old")
        self.entry_count = int.from_bytes(raw[4:8], "big")
        self.height, self.first_sequence, self.timestamp = (
            int.from_bytes(raw[at : at + 8], "big") for at in (8, 16, 24)
        )
        self.ledger_id, previous_hash, self.entries_root = raw[32:48].hex(), raw[48:80], raw[80:112]
        self.hash = leaf_hash(raw)
        require(self.entry_count >= 1, "the block is empty")
        require(
            max(self.height, self.first_sequence, self.timestamp) <= NUMBER_MAX
            and self.first_sequence + self.entry_count <= 2**53,
            "a number of the header is out of range",
        )
        if self.height == 0:
            require(
                previous_hash == bytes(32) and self.first_sequence == 0,
                "block 0 has a previous_hash or a first_sequence",
            )
        else:
            require(self.first_sequence >= self.height, "first_sequence is below the height")


class Entry:
    """An entry, parsed from its Merkle leaf data (LEDGER.md, section Entry). `kind` is 1 for a put, 2 for a delete."""

    def __init__(self, raw: bytes) -> None:
        require(len(raw) >= 56 and raw[0] == 1, "the entry's format is unknown: this verifier may be too old")
        self.kind, self.salt_length, flags = raw[1], raw[2], raw[3]
        require(
            self.kind in (1, 2) and self.salt_length in (0, 16) and flags in (0, 1),
            "the entry has an unknown kind, salt_length or flag",
        )
        self.joined = flags == 1
        author, table = (int.from_bytes(raw[at : at + 2], "big") for at in (4, 6))
        key, self.value_length = (int.from_bytes(raw[at : at + 4], "big") for at in (8, 12))
        self.expires_at = int.from_bytes(raw[16:24], "big")
        require(
            author <= 255
            and 1 <= table <= 255
            and 1 <= key <= 64000
            and key + self.value_length <= 8 << 20
            and self.expires_at <= NUMBER_MAX,
            "a length or the expiry of the entry is out of range",
        )
        require(len(raw) == 56 + author + table + key, "the entry has too many or too few bytes")
        try:
            self.author = raw[24 : 24 + author].decode("utf-8")
            self.table = raw[24 + author : 24 + author + table].decode("utf-8")
        except UnicodeDecodeError:
            raise Refused("author or table of the entry is not UTF-8") from None
        check_text(self.author, "the author")
        check_text(self.table, "the table")
        self.key = raw[24 + author + table : -32]
        self.value_digest, self.hash = raw[-32:], leaf_hash(raw)
        if self.kind == 2:
            require(
                self.salt_length == 0
                and self.value_length == 0
                and self.expires_at == 0
                and self.value_digest == EMPTY_ROOT,
                "a delete has a salt, a value, an expiry or a wrong digest",
            )


# ---- Receipts

FIELDS = {"version", "table", "key", "value", "salt", "sequence", "height", "entry", "entry_index", "entry_path",
          "header", "block_path", "checkpoint"}  # fmt: skip


@reading()
def parse_json(text: str) -> dict[str, Any]:
    """Parses a JSON object strictly. It rejects duplicate names, and all numbers other than 0|[1-9][0-9]*."""

    def unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        names = [name for name, _ in pairs]
        require(len(set(names)) == len(names), "a field occurs twice")
        return dict(pairs)

    def integer(literal: str) -> int:
        require(re.fullmatch(r"0|[1-9][0-9]{0,15}", literal), "a number has an invalid form")
        return int(literal)

    def refuse(literal: str) -> NoReturn:
        raise Refused("a number has an invalid form: " + literal)

    # Python's parser accepts "\u +74" as an escape; JSON does not.
    for match in re.finditer(r"(?<!\\)(?:\\\\)*\\u(.{0,4})", text, re.S) if "\\u" in text else ():
        require(re.fullmatch(r"[0-9a-fA-F]{4}", match.group(1)), "an escape without four hex digits")
    try:
        value: dict[str, Any] = json.loads(
            text, object_pairs_hook=unique, parse_int=integer, parse_float=refuse, parse_constant=refuse
        )
    except (ValueError, RecursionError) as error:
        raise Refused(f"not JSON: {error}") from None
    require(isinstance(value, dict), "not a JSON object")
    return value


@reading()
def number(fields: dict[str, Any], name: str) -> int:
    value: int = fields[name]
    require(type(value) is int and 0 <= value <= NUMBER_MAX, name + " is not a number from 0 to 2^53 - 1")
    return value


@reading()
def hashes(fields: dict[str, Any], name: str) -> list[bytes]:
    require(isinstance(fields[name], list), name + " is not a list")
    path = [canonical_base64(item, name) for item in fields[name]]
    require(all(len(node) == 32 for node in path), name + " has a hash that does not have 32 bytes")
    return path


def optional_base64(fields: dict[str, Any], name: str) -> bytes | None:
    return None if fields[name] is None else canonical_base64(fields[name], name)


def check_value(entry: Entry, value: bytes | None, salt: bytes | None) -> None:
    require((value is None) == (salt is None), "value and salt must both be present or both be absent")
    if value is not None and salt is not None:
        require(entry.kind == 1, "a deletion has no value")
        require(
            len(salt) == entry.salt_length
            and len(value) == entry.value_length
            and hashlib.sha256(salt + value).digest() == entry.value_digest,
            "the value is not the one that was written",
        )


def verify_receipt(
    text: str, signers: Signers, separate_value: bytes | None = None
) -> tuple[Entry, Header, bytes | None, Checkpoint]:
    """Verifies a receipt, by the steps of LEDGER.md, section Receipt.

    Returns the entry, its block's header, its value (None if not included) and the checkpoint. `separate_value` is a
    value to compare with the entry.
    """
    return verify_fields(parse_json(text), signers, separate_value)


def verify_fields(
    fields: dict[str, Any], signers: Signers, separate_value: bytes | None = None
) -> tuple[Entry, Header, bytes | None, Checkpoint]:
    """Verifies a receipt that `parse_json` has parsed. Returns the entry, block header, value and checkpoint."""
    with reading():
        require(set(fields) == FIELDS, "fields are missing or unknown")
        require(
            type(fields["version"]) is int and fields["version"] == 1,
            "the receipt's version is unknown: this verifier may be too old",
        )
        require(isinstance(fields["table"], str), "the table is not a string")
        key = canonical_base64(fields["key"], "key")
        value, salt = optional_base64(fields, "value"), optional_base64(fields, "salt")
        sequence, height, index = (number(fields, name) for name in ("sequence", "height", "entry_index"))
        entry_raw, header_raw = (canonical_base64(fields[name], name) for name in ("entry", "header"))
        entry_path, block_path = hashes(fields, "entry_path"), hashes(fields, "block_path")

    # 1. Verify the checkpoint's signatures.
    checkpoint = parse_checkpoint(fields["checkpoint"])
    checkpoint.verify(signers)
    # 2. Check the block header against the checkpoint and the receipt's fields.
    header = Header(header_raw)
    require(header.ledger_id == checkpoint.origin.rsplit("/", 1)[1], "the header belongs to another ledger")
    require(
        header.height == height < checkpoint.tree_size, "the height differs from the receipt's, or is not in the tree"
    )
    require(
        index < header.entry_count and header.first_sequence + index == sequence,
        "the sequence differs from the receipt's",
    )
    # 3. Check the entry against the header and the receipt's fields.
    entry = Entry(entry_raw)
    require(not (entry.joined and index == header.entry_count - 1), "a batch does not end with its block")
    require(header.height > 0 or entry.table.startswith("_"), "block 0 holds an entry of a user's table")
    require(entry.table == fields["table"] and entry.key == key, "table or key differ from those of the entry")
    # 4. Check the value against the entry's digest.
    check_value(entry, value, salt)
    if separate_value is not None:
        require(entry.kind == 1, "a deletion has no value")
        require(value is None or value == separate_value, "the given value is not the one in the receipt")
        if value is None and entry.salt_length > 0:
            raise Unreadable("--value cannot be compared: the value has a salt that the receipt withholds")
        value = separate_value
        check_value(entry, value, salt or b"")
    # 5. and 6. Check the inclusion proofs: the entry in its block, and the block in the checkpoint.
    require(
        inclusion_holds(entry.hash, index, header.entry_count, entry_path, header.entries_root),
        "entry_path does not lead to the entries_root of the block",
    )
    require(
        inclusion_holds(header.hash, height, checkpoint.tree_size, block_path, checkpoint.root),
        "block_path does not lead to the root of the checkpoint",
    )
    return entry, header, value, checkpoint


class Placed(NamedTuple):
    """An entry together with its location in a ledger: its block's header and its sequence number."""

    header: Header
    sequence: int
    entry: Entry


class Receipt:
    """A verified receipt. The constructor checks it with the keyring's keys for the receipt's ledger."""

    def __init__(self, text: str, keyring: Keyring, parsed: dict[str, Any] | None = None) -> None:
        self.text, self.fields = text, parsed or parse_json(text)
        signers = keyring.of(self.fields.get("checkpoint"))
        self.entry, self.header, self.value, self.checkpoint = verify_fields(self.fields, signers)
        self.sequence: int = self.fields["sequence"]
        self.placed = Placed(self.header, self.sequence, self.entry)


def verify_consistency(
    old_note: str, new_note: str | None, proof_text: str, signers: Signers
) -> tuple[Checkpoint, Checkpoint]:
    fields = parse_json(proof_text)
    new_note = fields.get("checkpoint") if new_note is None else new_note
    with reading():
        require({"old_size", "new_size", "proof"} <= set(fields), "the proof lacks old_size, new_size or proof")
    old, new = Checkpoint(old_note), Checkpoint(new_note)
    old.verify(signers, with_ends=False)
    new.verify(signers)
    require(
        number(fields, "old_size") == old.tree_size and number(fields, "new_size") == new.tree_size,
        "the proof is for other sizes",
    )
    require(
        not (old.tree_size == new.tree_size and old.root != new.root),
        "two roots of the same size are signed: this is evidence of tampering, keep both notes",
    )
    require(
        consistency_holds(old.tree_size, new.tree_size, old.root, new.root, hashes(fields, "proof")),
        "the proof does not show that the newer checkpoint continues the older one",
    )
    return old, new


# ---- Bundles (LEDGER.md, section Bundle)

PLAIN_COMMIT = b'{"outcome":"committed"}'


class Part:
    """A transaction's entries in one ledger. The constructor verifies them (steps 1 to 3 of a bundle).

    The outcome is the entry that closes the part, normally the commit record. With `in_bundle=False`, the part comes
    from the proof of a single write request, and any entry may be its outcome.
    """

    def __init__(self, fields: Any, keyring: Keyring, in_bundle: bool = True) -> None:
        with reading():
            require(
                isinstance(fields, dict)
                and list(fields) == ["outcome", "previous", "entries", "path"]
                and isinstance(fields["outcome"], dict)
                and isinstance(fields["entries"], list),
                "fields of a part are missing, unknown or out of order",
            )
            raw = [canonical_base64(entry, "an entry") for entry in fields["entries"]]
            previous = optional_base64(fields, "previous")
        self.receipt = receipt = Receipt(json.dumps(fields["outcome"]), keyring)
        self.outcome, self.header, self.checkpoint = receipt.entry, receipt.header, receipt.checkpoint
        self.value, index = receipt.value or b"", receipt.fields["entry_index"]
        require(
            not in_bundle or (self.outcome.table == "_tx" and receipt.value is not None),
            "an outcome is not an entry of _tx with its value",
        )
        self.entries, self.first = [Entry(entry) for entry in raw], receipt.sequence - len(raw)
        self.placed = [Placed(self.header, *each) for each in enumerate(self.entries, self.first)]
        require(all(entry.joined for entry in self.entries), "an entry belongs to another batch than the outcome")
        leaves = [entry.hash for entry in self.entries]
        self.written = f'"entries":{len(raw)},"digest":"{range_root(leaves, 0, len(raw), []).hex()}"'
        self.shows_start = in_bundle or previous is not None or index == len(raw)
        if (self.value == PLAIN_COMMIT and index > len(raw)) if in_bundle else previous is not None:
            if not previous or Entry(previous).joined:
                raise Refused("previous is not the end of another batch, so entries may be missing")
            leaves.insert(0, leaf_hash(previous))
        else:
            require(previous is None, "previous must be null")
        path = hashes(fields, "path")
        root = range_root([*leaves, self.outcome.hash], index - len(leaves), self.header.entry_count, path)
        require(root == self.header.entries_root, "a path does not lead to the entries_root of the block")


def verify_bundle(text: str, keyring: Keyring) -> list[Part]:
    """Verifies a transaction's bundle, and returns its parts.

    It reconstructs the outcome records that the parts must have, and compares them byte for byte.
    """
    fields = parse_json(text)
    with reading():
        require(list(fields) == ["bundle", "parts"], "fields are missing, unknown or out of order")
        require(number(fields, "bundle") == 1, "the bundle's version is unknown: this verifier may be too old")
        require(isinstance(fields["parts"], list) and 1 <= len(fields["parts"]) <= 64, "a bundle has 1 to 64 parts")
    home, *others = parts = [Part(part, keyring) for part in fields["parts"]]
    require(all(part.outcome.key == home.outcome.key for part in others), "a part belongs to another transaction")
    require(len({part.header.ledger_id for part in parts}) == len(parts), "two parts belong to the same ledger")
    if home.value == PLAIN_COMMIT:
        require(not others and not home.outcome.joined, "something follows the commit of a ledger without shards")
        return parts
    named = []
    for part in others:
        done = re.fullmatch(
            rb'\{"outcome":"done","home":"%s","decision":%d,"prepared":(0|[1-9][0-9]{0,15}),"entries":%d\}'
            % (home.header.ledger_id.encode(), home.first + len(home.entries), len(part.entries)),
            part.value,
        )
        if not done or int(done[1]) >= part.first:
            raise Refused(f"ledger {part.header.ledger_id} has not finished this decision")
        named.append(f'{{"ledger":"{part.header.ledger_id}","prepared":{int(done[1])},{part.written}}}')
    require(
        home.value == f'{{"outcome":"committed",{home.written},"parts":[{",".join(named)}]}}'.encode(),
        "the first outcome is not the commit of exactly these parts and entries",
    )
    return parts


def late_entries(parts: list[Part], cut: dict[str, int]) -> list[Placed]:
    """Returns the entries that a transaction wrote after a cross-shard snapshot, although it committed within it.

    `cut` gives the snapshot's block heights by ledger id.
    """
    home = parts[0].header
    require(home.height <= cut.get(home.ledger_id, -1), "a transaction is not committed within the cut")
    placed = [each for part in parts for each in part.placed]
    return [each for each in placed if each.header.height > cut.get(each.header.ledger_id, NUMBER_MAX)]


# ---- State proofs (LEDGER.md, section State proofs)

TOP = b"\xff" * 249
ESCAPED_MAX, FORKS_MAX, SLOTS = 200, 53, 1024
WHOLE_TRANSACTIONS = "Each shard answers after its own block. That every transaction is whole is the server's word."
DECIMAL = "(0|[1-9][0-9]{0,15})"
CUT = re.compile(r'\{"cut":"([0-9]{1,15}(?:\.[0-9]{1,15}){1,63})"\}')
STATE_ROOT = re.compile(
    rf'\{{"version":1,"blocks":{DECIMAL},"entries":{DECIMAL},"shard":{DECIMAL},"shards":{DECIMAL},'
    r'"root":"([0-9a-f]{64})"\}'
)


def shard_of(table: str, key: bytes, shards: int) -> int:
    return int.from_bytes(hashlib.sha256(table.encode() + b"\0" + key).digest()[:2], "big") % SLOTS % shards


def escape(key: bytes) -> bytes:
    return key.replace(b"\0", b"\0\xff")


def label_of(key: bytes) -> bytes:
    """Returns a key's label: the encoding by which state proofs sort keys. A long key is truncated and hashed."""
    ended = escape(key) + b"\0\0"
    return ended if len(ended) <= ESCAPED_MAX else ended[:ESCAPED_MAX] + hashlib.sha256(b"\x05" + key).digest()


def leading_label(text: bytes) -> bytes:
    """Returns the whole label (an encoded key) with which the bytes begin, or empty bytes if there is none."""
    pair = text.find(b"\0\0", 0, ESCAPED_MAX)
    if pair >= 0:
        return text[: pair + 2]
    return text[: ESCAPED_MAX + 32] if len(text) >= ESCAPED_MAX + 32 else b""


def is_label_and(text: bytes, more: int) -> bool:
    """Returns whether the bytes consist of a whole label (an encoded key) and exactly `more` further bytes."""
    return 0 < len(leading_label(text)) == len(text) - more


class Question:
    """The query that a state proof must answer. `kind` is key, history, prefix or range; only a range has an `end`.

    `at` is the exact block count of the state, and `at_least` its minimum. Each is either empty or has one number for
    each shard. For a single key, the number for that key's shard is enough.
    """

    def __init__(
        self,
        table: str,
        kind: str,
        key: bytes,
        end: bytes | None = None,
        at: Sequence[int] = (),
        at_least: Sequence[int] = (),
    ) -> None:
        self.table, self.kind, self.key, self.end, self.at, self.at_least = table, kind, key, end, at, at_least
        self.of_one_key = kind in ("key", "history")
        require(all(0 <= blocks <= NUMBER_MAX for blocks in (*at, *at_least)), "a height is out of range")
        if self.of_one_key:
            require(1 <= len(key) <= 64000, f"a key has 1 to 64000 bytes, this one has {len(key)}")
        else:
            require(
                max(len(escape(key)), len(escape(end or b""))) <= ESCAPED_MAX,
                f"a prefix or bound has at most {ESCAPED_MAX} bytes, where a zero byte counts twice",
            )
        self.low = label_of(key) if self.of_one_key else escape(key)
        self.high = self.low + TOP if kind != "range" else TOP if end is None else escape(end)

    def covers(self, entry: Entry) -> bool:
        return entry.table == self.table and self.low <= label_of(entry.key) < self.high

    def blocks(self, numbers: Sequence[int], shard: int, shards: int, default: int) -> int:
        if self.of_one_key and len(numbers) == 1:
            return numbers[0]
        require(len(numbers) in (0, shards), f"there are {shards} shards, and the question has {len(numbers)} heights")
        return numbers[shard] if numbers else default


class Search:
    """Replays a query's search through the runs (Merkle search trees) of one state proof page.

    The verifier, not the proof, decides which subtrees must be opened, so a server cannot hide an entry.
    """

    def __init__(self, low: bytes, high: bytes, at: int, history: bool) -> None:
        self.low, self.high, self.at, self.history = low, high, at.to_bytes(8, "big"), history
        self.settled: set[bytes] = set()
        self.found: dict[bytes, bytes] = {}  # the entry_hash at each position

    def run(self, transcript: bytes) -> bytes:
        self.input = io.BytesIO(transcript)
        result = self.subtree(b"", TOP, 0)
        require(not self.input.read(1), "a run has more bytes than the search for this question needs")
        return result

    def take(self, length: int) -> bytes:
        taken = self.input.read(length)
        require(len(taken) == length, "a run has fewer bytes than the search for this question needs")
        return taken

    def needs(self, begin: bytes, end: bytes) -> bool:
        begin, end = max(begin, self.low), min(end, self.high)
        label = leading_label(begin)
        if label and end <= label + TOP and (label in self.settled or begin >= label + self.at):
            return False
        return begin < end

    def subtree(self, begin: bytes, end: bytes, forks: int) -> bytes:
        if not self.needs(begin, end):
            return self.take(32)
        tag, length = self.take(2)
        require(tag in (2, 3), "a run hides a subtree that this question needs")
        text = self.take(length)
        if tag == 3:
            require(begin < text < end and forks < FORKS_MAX, "a separator is out of place")
            right = self.subtree(text, end, forks + 1)
            left = self.subtree(begin, text, forks + 1)
            return hashlib.sha256(b"\x03" + left + right + text).digest()
        require(begin <= text < end and is_label_and(text, 16), "a record is out of place")
        entry_hash, label, height = self.take(32), text[:-16], text[-16:-8]
        if self.low <= text < self.high and height < self.at and label not in self.settled:
            require(text not in self.found, "the signed root is false: it has one entry twice")
            self.found[text] = entry_hash
            if not self.history:
                self.settled.add(label)
        return hashlib.sha256(b"\x02" + entry_hash + text).digest()


class Revision:
    """An entry of a state proof, checked against the hash and position that the search found (step 6)."""

    def __init__(self, fields: Any, position: bytes, entry_hash: bytes, table: str) -> None:
        with reading():
            require(
                isinstance(fields, dict) and list(fields) == ["entry", "value", "salt"],
                "fields of an entry are missing, unknown or out of order",
            )
            raw = canonical_base64(fields["entry"], "an entry")
            self.value, salt = optional_base64(fields, "value"), optional_base64(fields, "salt")
        self.entry, self.position = Entry(raw), position
        self.height, self.sequence = int.from_bytes(position[-16:-8], "big"), int.from_bytes(position[-8:], "big")
        require(
            self.entry.hash == entry_hash
            and self.entry.table == table
            and label_of(self.entry.key) == position[:-16]
            and self.sequence <= NUMBER_MAX,
            f"an entry is not the one that the root has at sequence {self.sequence}",
        )
        check_value(self.entry, self.value, salt)

    def exists_at(self, micros: int) -> bool:
        return self.entry.kind == 1 and not 0 < self.entry.expires_at <= micros


def late_revision(late: Placed, receipt: Receipt) -> Revision:
    """Returns the revision of a late entry (see `late_entries`), with the value from the entry's receipt."""
    header, sequence, entry = late
    require(
        (receipt.header.hash, receipt.sequence) == (header.hash, sequence),
        f"the receipt of the late entry {sequence} is missing",
    )
    position = label_of(entry.key) + header.height.to_bytes(8, "big") + sequence.to_bytes(8, "big")
    fields = {name: receipt.fields[name] for name in ("entry", "value", "salt")}
    return Revision(fields, position, entry.hash, entry.table)


class StatePage:
    """One page of a state proof. The constructor checks only the syntax; `check` verifies the proof."""

    @reading()
    def __init__(self, text: str) -> None:
        self.text, fields = text, parse_json(text)
        require(
            list(fields) == ["state", "receipt", "next", "runs", "entries"]
            and isinstance(fields["receipt"], dict)
            and isinstance(fields["runs"], list)
            and isinstance(fields["entries"], list),
            "it is no proof of state: fields are missing, unknown or out of order",
        )
        require(number(fields, "state") == 1, "the proof's version is unknown: this verifier may be too old")
        self.receipt, self.shown, self.next = fields["receipt"], fields["entries"], optional_base64(fields, "next")
        self.runs = [canonical_base64(run, "a run") for run in fields["runs"]]
        self.checkpoint = parse_checkpoint(self.receipt.get("checkpoint"))

    def check(self, question: Question, keyring: Keyring, previous: StatePage | None) -> None:
        # 1. Verify the receipt of the table's state root.
        entry, _, value, _ = verify_receipt(json.dumps(self.receipt), keyring.of(self.checkpoint.note))
        is_root = (entry.table, entry.key) == ("_state", question.table.encode())
        stated = STATE_ROOT.fullmatch(value.decode("latin-1")) if is_root and value else None
        *numbers, root = present(stated, f"the receipt does not show a root of table '{question.table}'").groups()
        require(max(map(int, numbers)) <= NUMBER_MAX, "a number of the root is out of range")
        self.root_blocks, _entries, self.shard, self.shards = map(int, numbers)
        # 2. and 3. Check that the checkpoint confirms this root, and that the shard and block count fit the query.
        line = re.fullmatch(f"state {self.receipt['sequence']} {DECIMAL}\n", self.checkpoint.text.split("\n", 3)[3])
        confirmed = int(present(line, "the checkpoint does not confirm this root")[1])
        require(self.root_blocks <= confirmed <= self.checkpoint.tree_size, "the confirmed blocks are out of range")
        require(self.shard < self.shards, "the root names a shard that does not exist")
        require(
            not question.of_one_key or shard_of(question.table, question.key, self.shards) == self.shard,
            f"the proof comes from shard {self.shard}, and the key belongs to another",
        )
        self.at: int = previous.at if previous else question.blocks(question.at, self.shard, self.shards, confirmed)
        least = question.blocks(question.at_least, self.shard, self.shards, 0)
        require(
            least <= self.at <= confirmed,
            f"the proof is too old: it shows the state after {min(self.at, confirmed)} blocks, "
            f"and the question needs {max(self.at, least)}",
        )
        # 4. Determine the range of positions that this page covers.
        history = question.kind == "history"
        low = present(previous.next, "a page follows the last one of its ledger") if previous else question.low
        require(
            self.next is None or (low < self.next < question.high and is_label_and(self.next, 16 if history else 0)),
            "no page of this question can end at its 'next'",
        )
        # 5. and 6. Replay the search against the root, and check the entries that it finds.
        search = Search(low, self.next or question.high, self.at, history)
        require(
            hashlib.sha256(b"\x04" + b"".join(map(search.run, self.runs))).hexdigest() == root,
            "the runs do not lead to the signed root: the proof answers another question, or was changed",
        )
        require(
            len(search.found) == len(self.shown),
            f"the search finds {len(search.found)} entries, and the proof has {len(self.shown)}",
        )
        self.revisions = [
            Revision(fields, position, search.found[position], question.table)
            for fields, position in zip(self.shown, sorted(search.found))
        ]


class StateAnswer:
    """Verifies the pages of one query's state proof. Completeness is proved only once `finish` has returned."""

    def __init__(self, question: Question, keyring: Keyring) -> None:
        self.question, self.keyring = question, keyring
        self.last: dict[str, StatePage] = {}  # by origin

    def add(self, page: StatePage) -> list[Revision]:
        """Verifies a ledger's next page, and returns its revisions, including deletions and expired entries."""
        origin = page.checkpoint.origin
        page.check(self.question, self.keyring, self.last.get(origin))
        for other_origin, other in self.last.items():
            require(
                other.shards == page.shards and (other.shard == page.shard) == (other_origin == origin),
                f"{origin} answers as shard {page.shard} of {page.shards}, "
                f"after {other_origin} as shard {other.shard} of {other.shards}",
            )
        self.last[origin] = page
        return page.revisions

    def finish(self) -> list[StatePage]:
        """Checks that no page and no shard is missing. Returns the last page of each shard."""
        ends = sorted(self.last.values(), key=lambda page: page.shard)
        require(ends, "there is no page")
        for end in ends:
            require(end.next is None, f"the last pages of {end.checkpoint.origin} are missing")
        require(
            self.question.of_one_key or len(ends) == ends[0].shards,
            f"the list has pages of {len(ends)} of {ends[0].shards} shards",
        )
        return ends

    def late(self, lines: Iterator[str]) -> list[Revision]:
        """Verifies the lines after the pages in a proof file, and returns the late revisions that they add.

        The lines are bundles, each followed by the receipts of its entries that were written after the snapshot.
        """
        ends, revisions = self.finish(), []
        read = {end.checkpoint.origin[-32:]: end.at - 1 for end in ends}
        for bundle in lines:
            parts = verify_bundle(bundle, self.keyring)
            home, cut, shards = parts[0], dict(read), ends[0].shards
            if home.header.ledger_id not in cut:
                # The ledger that decided the transaction has no page in this proof, so derive its shard number from its
                # keys.
                keys = [entry for entry in home.entries if not entry.table.startswith("_")]
                require(
                    keys and len(self.question.at) == shards,
                    "another shard has decided a transaction of the proof: give --at a height for each shard",
                )
                cut[home.header.ledger_id] = self.question.at[shard_of(keys[0].table, keys[0].key, shards)] - 1
            for late in late_entries(parts, cut):
                if late.header.ledger_id in read and self.question.covers(late.entry):
                    receipt = present(next(lines, None), f"the receipt of the late entry {late.sequence} is missing")
                    revisions.append(late_revision(late, Receipt(receipt, self.keyring)))
        return revisions


def with_late(revisions: Iterable[Revision], late: list[Revision], question: Question) -> Iterator[Revision]:
    """Merges late revisions into the pages' sorted revisions. Except in a history, only each key's newest is kept."""
    merged = heapq.merge(revisions, sorted(late, key=position_of), key=position_of)
    for _, same in itertools.groupby(merged, position_of if question.kind == "history" else label_in):
        yield list(same)[-1]


def position_of(revision: Revision) -> bytes:
    return revision.position


def label_in(revision: Revision) -> bytes:
    return revision.position[:-16]


# ---- Repair of files that mail programs, editors and shells have altered (docs/internals/proof-files.md). All
# verification happens after these repairs.

# Matches the em dash that begins a signature line, even if retyped or garbled by a code page. The dash is not signed.
DASH = r"(?:(?:[-?]|[^ -~\n]){1,9} |[^ -~\n]{1,9})"
# Matches the key name in the signature line of a ledger, a timestamp or a witness. The form of the signature that
# follows determines where the name ends.
NAME = (
    r"([!-~]{1,999}?/[0-9a-f]{32}(?=[ \xa0]*[A-Za-z0-9+/]{91}=)|rfc3161(?=[ \xa0]*AAAAA)"
    r"|[!-\[\]-~]{1,200}?(?=[ \xa0]*[A-Za-z0-9+/]{102}==))"
)
# Matches the start of a signature line, in a note or in a JSON string. Line wrapping may have removed its spaces.
SIGNATURE = re.compile(r"(\n|(?<!\\)\\n)" + DASH + " *" + NAME + r"[ \xa0]*")


def saved_text(raw: bytes) -> str:
    """Decodes a file as UTF-8 or UTF-16. Invalid bytes, such as those of a code page, become U+FFFD.

    A proof begins with an ASCII character, so UTF-16 is detected even without a byte order mark.
    """
    big, little = raw[:1] in (b"\0", b"\xfe"), raw[:1] == b"\xff" or raw[1:2] == b"\0"
    return raw.decode("utf-16-be" if big else "utf-16-le" if little else "utf-8", "replace")


def bare_lines(text: str) -> list[str]:
    """Splits text into lines, and strips surrounding spaces, and the '>' marks of a quoted email."""
    lines = [line.strip() for line in re.split(r"\r*\n|\r", text.lstrip("\ufeff"))]
    return [line.lstrip("> \t\xa0") for line in lines] if all(line[:1] in ">" for line in lines) else lines


def with_signature_lines(text: str) -> str:
    return SIGNATURE.sub("\\1\u2014 \\2 ", text)


def saved_note(text: str) -> str:
    with contextlib.suppress(Unreadable):
        Checkpoint(text)
        return text
    note, signatures = "", False
    for index, line in enumerate(filter(None, bare_lines(text))):
        if index >= 3 and re.match(DASH, line):
            note, signatures = note + "\n", True
        note += line if signatures else line + "\n"
    return with_signature_lines(note + "\n")


def saved_json(text: str) -> str:
    joined = "".join(bare_lines(text))
    repaired = with_signature_lines(joined)
    harmed = repaired != joined or re.search(r'"table" *: *"[^"\r\n]{0,999}[\r\n]', text)
    return with_table_of_entry(repaired) if harmed else repaired


def with_table_of_entry(text: str) -> str:
    """Restores a receipt's garbled `table` field from the copy of the name within its base64 `entry`.

    Apart from signature lines, the table's name is the only text that code pages and line wrapping can corrupt.
    """
    table, entry = re.search(r'"table" *: *"([^"\\]{1,999})"', text), re.search(r'"entry" *: *"([^"]+)"', text)
    if table and entry:
        with contextlib.suppress(Refused):  # verification reports an invalid entry later
            name = Entry(canonical_base64(entry[1], "entry")).table
            if re.sub(r"[^!-~]|\?", "", name) == re.sub(r"[^!-~]|\?", "", table[1]):
                return text[: table.start(1)] + name + text[table.end(1) :]
    return text


def saved_lines(text: str) -> Iterator[str]:
    """Yields the JSON objects of a proof file, such as pages, bundles and receipts. Each may span several lines."""
    text, begin = saved_json(text), 0
    while begin == 0 or begin < len(text):
        try:
            end = json.JSONDecoder().raw_decode(text, begin)[1]
        except (ValueError, RecursionError) as error:
            raise Unreadable(f"not JSON: {error}") from None
        yield text[begin:end]
        begin = end
        while text[begin : begin + 1].isspace():
            begin += 1


def keys_in(text: str) -> list[str]:
    return list(filter(None, re.split(r"(?<=\+[A-Za-z0-9+/]{44}),|[\s\ufeff]+,?", text)))


def listed_signers(texts: list[str]) -> list[list[str]] | None:
    """Parses a key list into each signer's keys, with their "until" suffixes. None if the texts are plain keys."""
    if all(keys_in(text)[:3] != ["blockdb", "key", "list"] for text in texts):
        return None
    require(len(texts) == 1, "a key list names all signers, so give no other key beside it")
    text = " ".join(keys_in(texts[0])[3:]) + " "
    require(text.startswith("1 "), "the version of the key list is not 1: this verifier may be too old")
    line = re.compile(r"(?:ledger (\S+) )?key ([!-+\--~]+) (\S+(?: until \S+ \S+(?: stolen)?)?) ")
    signers: dict[tuple[str, str], list[str]] = {}
    origin, at = "", 2
    while not signers or at < len(text):
        found = present(line.match(text, at), f"the key list has no 'key NAME VKEY' at '{text[at : at + 60]}'")
        if found[1]:
            origin = found[1]
            require(all(known[-32:] != origin[-32:] for known, _ in signers), f"the key list names {origin} twice")
        require(found[3].startswith(origin + "+"), "the key list has a key that is not listed under its ledger")
        signers.setdefault((origin, found[2]), []).append(found[3])
        at = found.end()
    return list(signers.values())


def signers_in(options: list[str], threshold: int) -> list[list[str]]:
    """Returns the public keys of each signer from the --key options.

    One signer cannot meet a threshold above 1, so in that case a single option is taken to list several signers.
    """
    texts = [
        read_text(option) if not re.search(r"\+[0-9a-f]{8}\+", option) and os.path.isfile(option) else option
        for option in options
    ]
    texts = ["\n".join(bare_lines(text)).strip() for text in texts]
    listed = listed_signers(texts)
    if listed:
        return listed
    if threshold > 1 and len(texts) == 1:
        by_line = "\n\n" not in texts[0]
        texts = re.split("\n" if by_line else "\n\n+", texts[0])
        if by_line and len(texts) > 1:
            print(
                "note: each line of --key counts as a signer. If a member has several keys, join them with commas",
                file=sys.stderr,
            )
    return [keys_in(text) for text in texts]


# ---- Command line

# The limits up to which a value is printed. Longer values are truncated.
SHOWN_CHARACTERS, SHOWN_BINARY_BYTES = 1000, 32


def read(path: str) -> bytes:
    if path == "-":
        return sys.stdin.buffer.read()
    with open(path, "rb") as file:
        return file.read()


def read_text(path: str) -> str:
    return saved_text(read(path))


def moment(micros: int) -> str:
    return (datetime.datetime(1970, 1, 1) + datetime.timedelta(microseconds=micros)).isoformat() + "Z"


def show(raw: bytes) -> str:
    """Formats bytes as a quoted string if they are printable UTF-8, and otherwise as hex."""
    try:
        text = raw.decode("utf-8")
    except UnicodeDecodeError:
        text = None
    return repr(text) if text is not None and text.isprintable() else "0x" + raw.hex()


def show_value(value: bytes | None) -> str:
    """Formats a verified value on one line. repr escapes all characters that could control a terminal."""
    if value is None:
        return "not verified"
    try:
        text = value.decode("utf-8")
        shown, whole = repr(text[:SHOWN_CHARACTERS]), len(text) <= SHOWN_CHARACTERS
    except UnicodeDecodeError:
        shown, whole = "0x" + value[:SHOWN_BINARY_BYTES].hex(), len(value) <= SHOWN_BINARY_BYTES
    return f"verified, {len(value)} byte{'' if len(value) == 1 else 's'}{'' if whole else '; it begins'}: {shown}"


def printable(text: object) -> str:
    return "".join(c if c.isprintable() else repr(c)[1:-1] for c in str(text))


def show_entry(entry: Entry) -> str:
    return f"{'deletion' if entry.kind == 2 else 'put'} of key {show(entry.key)} in table '{printable(entry.table)}'"


def print_verdict(valid: str, claim: str, unproved: list[str]) -> None:
    """Prints the verdict on a file that has passed its checks, and any doubts that retired keys leave."""
    print(("open. A retired key says: " if unproved else valid) + claim)
    for reason in unproved:
        print(f"  not proved: that it was signed before the key ended. The {reason}")


def print_bundle(parts: list[Part], policy: Policy | None, roots: str | None, unproved: list[str]) -> None:
    confirmed = [endorsements(part.checkpoint, policy, roots) for part in parts]
    print_verdict("the receipt is valid: ", f"all of transaction {show(parts[0].outcome.key)} has happened", unproved)
    for part, lines in zip(parts, confirmed):
        for _, sequence, entry in part.placed:
            print(
                f"  ledger {part.header.ledger_id}, entry {sequence}: {show_entry(entry)}, "
                f"value digest {entry.value_digest.hex()}"
            )
        for line in lines:
            print(line)


def blocks_after(heights: str) -> list[int]:
    if not re.fullmatch(r"[0-9]{1,15}(\.[0-9]{1,15}){0,63}", heights):
        raise argparse.ArgumentTypeError(f"'{printable(heights)}' is not the height of a block")
    return [int(height) + 1 for height in heights.split(".")]


def question_in(arguments: argparse.Namespace) -> Question:
    def raw(text: str) -> bytes:
        if arguments.key_encoding == "hex":
            require(re.fullmatch("([0-9a-fA-F]{2})*", text), f"'{text}' is not hex")
            return bytes.fromhex(text)
        return canonical_base64(text, f"'{text}'") if arguments.key_encoding == "base64" else os.fsencode(text)

    named = {"key": arguments.get, "history": arguments.history, "prefix": arguments.prefix}
    asked = [(kind, raw(key)) for kind, key in named.items() if key is not None]
    if arguments.start is not None or arguments.to is not None:
        asked.append(("range", raw(arguments.start or "")))
    require(len(asked) <= 1, "ask one question: --get, --history, --prefix, or --from and --to")
    kind, key = asked[0] if asked else ("prefix", b"")
    end = None if arguments.to is None else raw(arguments.to)
    table = os.fsencode(arguments.table).decode(errors="replace")
    return Question(table, kind, key, end, arguments.at, arguments.at_least)


def show_answer(question: Question, count: int) -> str:
    key, plural = show(question.key), "" if count == 1 else "s"
    if question.kind == "key":
        return f"this is the newest entry of key {key}" if count else f"key {key} is absent"
    if question.kind == "history":
        return f"key {key} has exactly {count} {'entry' if count == 1 else 'entries'}"
    listed = f"there {'is' if count == 1 else 'are'} exactly {count} key{plural}"
    if question.kind == "prefix":
        return f"{listed} with the prefix {key}" if question.key else listed
    return f"{listed} from {key}" + ("" if question.end is None else f" to before {show(question.end)}")


def print_state(saved: Iterator[str], question: Question, keyring: Keyring, unproved: list[str]) -> None:
    answer, now = StateAnswer(question, keyring), time.time_ns() // 1000
    revisions, late, texts = [], [], list(saved)
    cut = CUT.fullmatch("".join(texts[-1].split())) if texts else None
    if cut:
        question.at = question.at or blocks_after(cut[1])
    saved = iter(texts[:-1] if cut else texts)
    for text in saved:
        if re.match(r'\{\s*"bundle"', text):
            late = answer.late(itertools.chain([text], saved))
        else:
            revisions += answer.add(StatePage(text))
    ends = answer.finish()
    lines = [
        f"  block {each.height}, entry {each.sequence}: {show_entry(each.entry)}"
        + (f", value {show_value(each.value)}" if each.entry.kind == 1 else "")
        for each in with_late(sorted(revisions, key=position_of), late, question)
        if question.kind == "history" or each.exists_at(now)
    ]
    claim = f"in table '{printable(question.table)}', {show_answer(question, len(lines))}"
    print_verdict("the proof is valid: ", claim, unproved)
    for line in lines:
        print(line)
    for end in ends:
        print(f"  ledger:     {end.checkpoint.origin}, after block {end.at - 1}")
    print("  not proved: what later blocks have, and that the signers' root is true. Expiry is by this machine's clock")
    if len(ends) > 1:
        print(f"  {WHOLE_TRANSACTIONS}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    receipt = commands.add_parser("receipt", help="check a receipt")
    receipt.add_argument("receipt")
    receipt.add_argument("--value", help="a file with the value, if the receipt withholds it")
    receipt.add_argument("--witnesses", metavar="POLICY", help="a file that says which witnesses must have cosigned")
    receipt.add_argument("--stamp-ca", metavar="ROOTS.pem", help="the authorities of which one must have stamped it")
    consistency = commands.add_parser("consistency", help="check that one checkpoint continues another")
    consistency.add_argument("old")
    consistency.add_argument("proof")
    consistency.add_argument("--checkpoint", help="the newer checkpoint, if the proof does not contain it")
    state = commands.add_parser("state", help="check that an answer is the newest, absent or complete")
    state.add_argument("pages")
    state.add_argument("--table", default="default")
    state.add_argument("--get", metavar="KEY", help="ask for the newest entry of this key")
    state.add_argument("--history", metavar="KEY", help="ask for all entries of this key")
    state.add_argument("--prefix", help="ask for all keys with this prefix")
    state.add_argument("--from", dest="start", metavar="KEY", help="ask for all keys from this one on")
    state.add_argument("--to", metavar="KEY", help="ask for all keys before this one")
    state.add_argument("--key-encoding", choices=["text", "base64", "hex"], help="of the keys in the question")
    for name, text in (("--at", "ask for the state after this block"), ("--at-least", "refuse an older state")):
        state.add_argument(name, type=blocks_after, default=[], metavar="HEIGHT", help=text)
    for command in (receipt, consistency, state):
        command.add_argument(
            "--key",
            action="append",
            required=True,
            metavar="VKEY[,VKEY...]",
            help="a signer's keys, or a file with them, or a key list",
        )
        command.add_argument(
            "--consistency", action="append", default=[], metavar="FILE", help="leads to the end of a retired key"
        )
        command.add_argument("--threshold", type=int, default=1)
    arguments = parser.parse_args()
    for stream in (sys.stdout, sys.stderr):  # print any key, whatever the locale
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding="utf-8", errors="backslashreplace")
    try:
        try:
            keyring = Keyring(signers_in(arguments.key, arguments.threshold), arguments.threshold)
        except Refused as refused:
            parser.error(f"--key, --threshold: {printable(refused)}")
        unproved: list[str] = []
        keyring = keyring.for_the_past(RetiredKeys.with_proofs(list(map(read_text, arguments.consistency)), unproved))
        try:
            demanded = getattr(arguments, "witnesses", None)
            policy = None if demanded is None else Policy(read_text(demanded))
        except Refused as refused:
            parser.error(f"--witnesses: {printable(refused)}")
        if arguments.command == "state":
            try:
                question = question_in(arguments)
            except Refused as refused:
                parser.error(printable(refused))
            print_state(saved_lines(read_text(arguments.pages)), question, keyring, unproved)
            return 0
        text = (
            saved_json(read_text(arguments.receipt))
            if arguments.command == "receipt"
            else saved_note(read_text(arguments.old))
        )
        fields = parse_json(text) if arguments.command == "receipt" else {}
        if "bundle" in fields:
            if arguments.value:
                parser.error("--value is for the receipt of one entry, not for a bundle")
            print_bundle(verify_bundle(text, keyring), policy, arguments.stamp_ca, unproved)
        elif arguments.command == "receipt":
            value = read(arguments.value) if arguments.value else None
            entry, header, value, checkpoint = verify_receipt(text, keyring.of(fields.get("checkpoint")), value)
            confirmed = endorsements(checkpoint, policy, arguments.stamp_ca)
            print_verdict("the receipt is valid: ", show_entry(entry), unproved)
            print(f"  author:     {printable(entry.author or '(none)')}")
            print(f"  time:       {moment(header.timestamp)}, by the writer's clock")
            print(f"  expires:    {moment(entry.expires_at) if entry.expires_at else 'never'}")
            if entry.kind == 1:
                print(f"  value:      {show_value(value)}")
            print(f"  ledger:     {checkpoint.origin}, block {header.height} of {checkpoint.tree_size}")
            for line in confirmed:
                print(line)
            print("  not proved: that there is no newer entry, or that this one has not expired or been erased since")
        else:
            old, new = verify_consistency(
                text,
                saved_note(read_text(arguments.checkpoint)) if arguments.checkpoint else None,
                saved_json(read_text(arguments.proof)),
                keyring.of(text),
            )
            claim = f"the ledger of {new.tree_size} blocks grew out of the one of {old.tree_size} blocks"
            print_verdict("", claim, unproved)
    except (Unreadable, OSError) as error:
        print(f"cannot read: {printable(error)}. Nothing is proved or disproved", file=sys.stderr)
        return 3
    except Refused as refused:
        print(f"REFUSED: {printable(refused)}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
