"""Judges the cases of KeyListLiesTest in system-tests, which come as JSON, and prints a line for each outcome."""

import functools
import json
import sys
from typing import Any

from blockdb import _verifier as verifier
from blockdb._proofs import keyring_of, read_signers


@functools.cache
def keyring(text: str, threshold: int) -> verifier.Keyring:
    return keyring_of(read_signers(text), threshold)


def outcome(case: dict[str, Any]) -> str:
    try:
        keys = keyring(case["list"], case["threshold"])
    except ValueError:
        return "malformed"
    unproved: list[str] = []
    past = keys.for_the_past(verifier.RetiredKeys.with_proofs(filter(None, [case["proofs"]]), unproved))
    try:
        verifier.Checkpoint(case["note"]).verify(past.of(case["note"]))
    except verifier.Refused:
        return "refused"
    return "unproved" if unproved else "valid"


if __name__ == "__main__":
    for each in json.load(sys.stdin.buffer):
        print(outcome(each))
