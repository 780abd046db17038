"""Runs the Python blocks of the READMEs in an empty directory, so that they stay correct."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from support import ROOT, Asked, Server


@pytest.mark.parametrize("page", ["README.md", "clients/python/README.md"])
def test_the_examples_run(page: str, server: Server, certificates: Path, tmp_path: Path) -> None:
    blocks = re.findall(r"^```python\n(.*?)^```$", (ROOT / page).read_text(encoding="utf-8"), re.M | re.S)
    if not blocks:
        pytest.skip(f"{page} has no Python block")
    shutil.copytree(certificates, tmp_path, dirs_exist_ok=True)
    (tmp_path / "target").mkdir()
    (tmp_path / "target/served.vkey").write_bytes(server.send(Asked("GET", "/api/v1/ledger/keys")).body)
    script = "\n".join(blocks).replace("http://localhost:8080", server.url)
    subprocess.run([sys.executable, "-c", script], cwd=tmp_path, env=os.environ | {"BLOCKDB_TOKEN": "t"}, check=True)
