"""Uses the application as a browser does. The package blockdb brings the fixtures that start a server."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

import pytest

import blockdb


def visit(url: str, **form: str) -> str:
    with build_opener(ProxyHandler({})).open(url, urlencode(form).encode() or None, timeout=120) as response:
        return str(response.read().decode())


def rows(page: str) -> list[str]:
    """User, ticket and amount of each row."""
    return [" ".join(row.split("<td>")[1:]) for row in re.findall("<tr><td>(.*?)</tr>", page)]


@pytest.fixture
def invoice(blockdb_url: str, blockdb_client: blockdb.Client, tmp_path: Path) -> Iterator[str]:
    """The address of an invoice in the running application."""
    blockdb_client.create_table("invoices", policy="versioned", erasable=True)
    (tmp_path / "blockdb.vkey").write_text(visit(f"{blockdb_url}/api/v1/ledger/keys"), encoding="utf-8")
    command = [sys.executable, str(Path(__file__).with_name("app.py"))]
    settings = os.environ | {"BLOCKDB_URL": blockdb_url, "PORT": "0"}
    with subprocess.Popen(command, cwd=tmp_path, env=settings, stdout=subprocess.PIPE, text=True) as app:
        assert app.stdout
        yield app.stdout.readline().strip()
        app.kill()


def test_the_history_has_each_change_once(invoice: str, blockdb_client: blockdb.Client) -> None:
    first = blockdb_client.put("17", {"amount": 1}, table="invoices", on_behalf_of="bob", reference="T-1")
    for n in range(2, 8):
        newest = visit(invoice, amount=f"{n}.10", user="<ann>", ticket=f"T-{n}")
    assert "History of this invoice" in newest
    assert rows(newest) == [f"&lt;ann&gt; T-{n} {n}.10" for n in (7, 6, 5, 4, 3)]

    visit(invoice, amount="8", user="bob")  # It does not move the older page.
    blockdb_client.erase("17", table="invoices", sequence=first.sequence, reason="asked for")
    [link] = re.findall('href="(.*)">Older', newest)
    older = visit(invoice + link)
    assert rows(older) == ["&lt;ann&gt; T-2 2.10", "bob T-1 erased"]
    assert "Older" not in older

    with pytest.raises(HTTPError, match="400"):
        visit(invoice + "?cursor=broken")
    with pytest.raises(HTTPError, match="400"):
        visit(invoice, amount="much", user="bob")
