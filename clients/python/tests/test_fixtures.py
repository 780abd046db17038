"""The fixtures of the installed package, as an application's tests use them."""

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

import blockdb
from support import ENVIRONMENT

TESTS = """
import pytest

@pytest.mark.parametrize("value", ["first", "second"])
def test_each_has_an_empty_server(blockdb_client, value):
    assert blockdb_client.get("key") is None
    blockdb_client.put("key", value)
"""


def run_pytest(directory: Path, tests: str = TESTS, **variables: str) -> subprocess.CompletedProcess[str]:
    (directory / "test_app.py").write_text(tests, encoding="utf-8")
    (directory / "tmp").mkdir()
    environment = {**os.environ, **ENVIRONMENT, "TMPDIR": str(directory / "tmp"), **variables}
    command = [sys.executable, "-m", "pytest", "-s", "-p", "no:cacheprovider"]
    return subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=False)


def test_each_test_gets_an_empty_server_without_the_settings_of_the_machine(tmp_path: Path) -> None:
    done = run_pytest(tmp_path, BLOCKDB_AUTH_ENABLED="true")
    assert "2 passed" in done.stdout, done.stdout
    assert list((tmp_path / "tmp").glob("blockdb*")) == []


def test_a_server_of_its_own_lets_a_test_change_the_rules(blockdb_client: blockdb.Client) -> None:
    db = blockdb_client
    assert db.create_table("t", require="n > 0").require == "n > 0"
    db.set_implicit_tables(False)
    for table, reason in ("t", "RULE_VIOLATED"), ("typo", "NO_SUCH_TABLE"):
        with pytest.raises(blockdb.RefusedError) as refused:
            db.put("k", "{}", table=table)
        assert refused.value.reason == reason
    assert db.set_rule("t", "").require == ""
    again = db.create_table("t", require="n > 0")
    assert (again.created, again.differences) == (False, {"require": ""})
    db.put("k", "{}", table="t")


def test_the_server_stops_when_its_test_is_killed(tmp_path: Path) -> None:
    run_pytest(tmp_path, "import os\ndef test_dies(blockdb_url): os.kill(os.getpid(), 9)")
    (log,) = (tmp_path / "tmp").glob("blockdb*/log")
    deadline = time.monotonic() + 120
    while "\nStopped" not in log.read_text(encoding="utf-8"):
        assert time.monotonic() < deadline, "the server still runs"
        time.sleep(0.05)


def test_a_server_that_does_not_start_says_why(tmp_path: Path) -> None:
    done = run_pytest(tmp_path, BLOCKDB_JAVA_OPTS="-XX:+NoSuchOption")
    assert "did not start: Unrecognized VM option" in done.stdout, done.stdout
    assert list((tmp_path / "tmp").glob("blockdb*")) == []
