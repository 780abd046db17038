#!/usr/bin/env python3
"""Tests verify_receipt.py with the test vectors of LEDGER.md. Usage: verify_receipt_test.py ledger-v1.json"""

from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
import unittest
from typing import Any, Callable

import verify_receipt
from verify_receipt import Checkpoint, Entry, Refused, Signers

with open(sys.argv.pop(1), encoding="utf-8") as file:
    VECTORS = json.load(file)


def holds(check: Callable[..., object], *arguments: object) -> bool:
    try:
        check(*arguments)
        return True
    except Refused:
        return False


def check_receipt(text: str, signers: list[list[str]], threshold: int) -> None:
    verify_receipt.verify_receipt(text, Signers(signers, threshold))


def check_note(vector: dict[str, Any]) -> None:
    Checkpoint(vector["note"]).verify(Signers(vector["signers"], vector["threshold"]))


def consistency_holds(vector: dict[str, Any]) -> bool:
    return verify_receipt.consistency_holds(
        vector["old_size"],
        vector["new_size"],
        bytes.fromhex(vector["old_root"]),
        bytes.fromhex(vector["new_root"]),
        [base64.b64decode(node) for node in vector["proof"]],
    )


class VectorsTest(unittest.TestCase):
    def check_receipts(
        self, vectors: list[dict[str, Any]], signers: list[list[str]] | None = None, accepted: bool | None = None
    ) -> None:
        self.assertTrue(vectors)
        for vector in vectors:
            text = vector["text"] if "text" in vector else json.dumps(vector["receipt"])
            trusted = vector.get("signers") or signers
            expected = vector["accepted"] if accepted is None else accepted
            found = holds(check_receipt, text, trusted, vector.get("threshold", 1))
            self.assertEqual(expected, found, vector["why"])

    def test_receipts_of_the_ledgers(self) -> None:
        for ledger in VECTORS["ledgers"]:
            signers = Signers([[key["verifier_key"]] for key in ledger["keys"]], ledger["threshold"])
            for vector in ledger["receipts"]:
                entry, header, value, _ = verify_receipt.verify_receipt(json.dumps(vector["receipt"]), signers)
                self.assertEqual(vector["deleted"], entry.kind == 2)
                self.assertEqual(vector["value_proved"], value is not None)
                self.assertEqual(vector["author"], entry.author)
                self.assertEqual(vector["expires_at"], entry.expires_at)
                self.assertEqual(vector["timestamp"], header.timestamp)
                self.assertEqual(vector["joined_to_next"], entry.joined)

    def test_receipts_to_be_refused(self) -> None:
        signers = [[VECTORS["ledgers"][0]["keys"][0]["verifier_key"]]]
        self.check_receipts(VECTORS["refused_receipts"], signers, False)

    def test_crafted_receipts(self) -> None:
        self.check_receipts(VECTORS["crafted"]["receipts"], [VECTORS["crafted"]["verifier_keys"]])

    def test_keys_as_they_are_printed_and_a_locale_without_umlauts(self) -> None:
        command = [sys.executable, verify_receipt.__file__, "receipt", "-", "--key"]
        keys = "\n".join(VECTORS["crafted"]["verifier_keys"])
        accepted = [vector for vector in VECTORS["crafted"]["receipts"] if vector["accepted"]]
        self.assertTrue(accepted)
        for vector in accepted:
            done = subprocess.run(
                [*command, keys],
                input=json.dumps(vector["receipt"]).encode(),
                capture_output=True,
                env=dict(os.environ, PYTHONIOENCODING="ascii"),
            )
            self.assertEqual((0, b""), (done.returncode, done.stderr), vector["why"])

    def test_texts(self) -> None:
        self.check_receipts(VECTORS["texts"])

    def test_entries_to_be_refused(self) -> None:
        for vector in VECTORS["refused_entries"]:
            self.assertFalse(holds(Entry, base64.b64decode(vector["entry"])), vector["why"])

    def test_notes_and_thresholds(self) -> None:
        for vector in VECTORS["notes"] + VECTORS["thresholds"]:
            expected = vector["accepted"] if "accepted" in vector else vector["holds"]
            found = holds(check_note, vector)
            self.assertEqual(expected, found, vector["why"])

    def test_consistency(self) -> None:
        for ledger in VECTORS["ledgers"]:
            for vector in ledger["consistency"]:
                self.assertTrue(consistency_holds(vector))
        for vector in VECTORS["consistency"] + VECTORS["refused_consistency"]:
            self.assertEqual(vector.get("accepted", False), consistency_holds(vector), vector["why"])


if __name__ == "__main__":
    unittest.main()
