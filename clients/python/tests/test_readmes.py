"""Runs the Python blocks of the manual in an empty directory, so that they stay correct."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from support import ROOT, Asked, Server


@pytest.mark.parametrize("page", ["docs/tutorial.md", "clients/python/README.md"])
def test_the_examples_run(page: str, server: Server, certificates: Path, tmp_path: Path) -> None:
    blocks = re.findall(r"^```python\n(.*?)^```$", (ROOT / page).read_text(encoding="utf-8"), re.M | re.S)
    assert blocks
    shutil.copytree(certificates, tmp_path, dirs_exist_ok=True)
    (tmp_path / "target").mkdir()
    (tmp_path / "target/served.vkey").write_bytes(server.send(Asked("GET", "/api/v1/ledger/keys")).body)
    script = "\n".join(blocks).replace("http://localhost:8080", server.url)
    subprocess.run([sys.executable, "-c", script], cwd=tmp_path, env=os.environ | {"BLOCKDB_TOKEN": "t"}, check=True)


def test_the_example_of_grpc_runs(server: Server, tmp_path: Path) -> None:
    [script] = re.findall(
        r"^```python\n(.*?)^```$", (ROOT / "docs/develop/grpc.md").read_text(encoding="utf-8"), re.M | re.S
    )
    shutil.copy(Path(os.environ["BLOCKDB_HOME"]) / "share/proto/blockdb/v1/blockdb.proto", tmp_path)
    script = script.replace("localhost:8080", server.url.removeprefix("http://"))
    direct = os.environ | {"no_grpc_proxy": "127.0.0.1,localhost"}
    printed = subprocess.check_output([sys.executable, "-c", script], cwd=tmp_path, env=direct, text=True)
    assert printed.splitlines() == ["1000 written", "1000 read", "NOT_FOUND"]
