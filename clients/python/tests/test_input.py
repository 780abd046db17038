"""The client acts on all its input, or refuses it."""

import inspect
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

import blockdb
from blockdb import Author, Client, Delete, Put, Transaction
from support import Asked, Proxy, Reply

ID = "5f0c3a9e1b7d2c44"


def test_every_argument_of_every_call_is_checked(proxied: Client, proxy: Proxy) -> None:
    calls: list[Any] = [getattr(proxied, name) for name in dir(Client) if not name.startswith("_")]
    before = len(proxy.seen(""))
    for call in [*calls, Client, Put, Delete]:
        for name in inspect.signature(call).parameters:
            with pytest.raises(TypeError, match=f"^{name} of .* must be .*, not object"):
                call(**{name: object()})
    assert len(proxy.seen("")) == before


@pytest.mark.parametrize("options", [{"table": None}, {"if_sequence": False}, {"if_absent": "no"}, {"ttl": 60}])
def test_an_option_of_another_type_writes_nothing(db: Client, name: str, options: dict[str, Any]) -> None:
    with pytest.raises(TypeError):
        db.put(name, "v", **options)
    assert db.get(name) is None


def test_quote_says_what_to_do_with_a_number() -> None:
    amount: Any = 19.9
    with pytest.raises(TypeError, match="not float: write a number without quote"):
        blockdb.quote(amount)


def test_work_that_has_not_run_is_refused(db: Client, table: str) -> None:
    async def coroutine(tx: Transaction) -> None:
        tx.put("k", "v", table=table)

    def generator(tx: Transaction) -> Iterator[None]:
        yield tx.put("k", "v", table=table)

    async def async_generator(tx: Transaction) -> AsyncIterator[None]:
        yield tx.put("k", "v", table=table)

    def partly(tx: Transaction) -> object:
        tx.put("half", "v", table=table)
        return coroutine(tx)

    for work in (coroutine, generator, async_generator, partly):
        with pytest.raises(TypeError, match="has not run, so nothing was written"):
            db.transact(work)
    assert list(db.scan(table=table)) == []


def test_after_a_failed_write_nothing_is_committed(db: Client, table: str, name: str) -> None:
    db.put(name, "first")
    mistakes: list[tuple[type[Exception], Callable[[Any], None]]] = [
        (blockdb.DuplicateKeyError, lambda tx: tx.put(name, "second")),
        (blockdb.RefusedError, lambda tx: tx.delete(name)),
        (ValueError, lambda tx: tx.put("k", "v", table=table, ttl=timedelta(0))),
        (TypeError, lambda tx: tx.put("k", "v", table=table, if_absent=True)),
    ]

    def book(kind: type[Exception], mistake: Callable[[Any], None]) -> None:
        with db.transaction() as tx:
            tx.put("half", "v", table=table)
            with suppress(kind):
                mistake(tx)

    for kind, mistake in mistakes:
        with pytest.raises(kind):
            book(kind, mistake)
    assert list(db.scan(table=table)) == []


@pytest.mark.parametrize("verify", [False, True])
def test_every_write_can_name_an_end_user(db: Client, name: str, verify: bool) -> None:
    table = db.create_table(name, policy="versioned", erasable=True).name
    ann: dict[str, Any] = {"on_behalf_of": "ann", "reference": "INV/17#2"}
    db.put("k", "1", table=table, verify=verify, **ann)
    db.delete("k", table=table, verify=verify, **ann)
    commit = db.batch([Put("k", "2", table=table)], verify=verify, **ann)
    db.transact(lambda tx: tx.put("k", "3", table=table), verify=verify, **ann)
    db.put("other", "v", table=table, verify=verify, on_behalf_of=ID)
    db.erase("k", table=table, sequence=commit.sequence, reason="asked", on_behalf_of="officer")

    assert [Author.parse(entry.author) for entry in db.history("k", table=table)] == [Author("", **ann)] * 4
    for wanted, keys in [("ann", b"k"), ("/ann#INV/17#2", b"k"), ("officer", b"k"), (f"/{ID}", b"other")]:
        assert b"".join(change.key for change in db.diff(table=table, author=wanted, verify=verify)) == keys
    with pytest.raises(blockdb.RefusedError, match=f"ask for '/{ID}'"):
        list(db.diff(table=table, author=ID, verify=verify))
    with pytest.raises(blockdb.RefusedError, match="needs an end user"):
        db.put("k", "4", table=table, reference="T-17")


@pytest.mark.parametrize("lie", [(b'"ann"', b'"eve"'), (b"T-17", b"T-18")])
def test_a_write_with_another_end_user_is_not_proved(
    proxied: Client, proxy: Proxy, table: str, lie: tuple[bytes, bytes]
) -> None:
    def rename(asked: Asked) -> Reply | None:
        return proxy.pass_on(replace(asked, body=asked.body.replace(*lie)))

    proxy.first("", *[rename] * 50)
    ann: dict[str, Any] = {"on_behalf_of": "ann", "reference": "T-17", "verify": True}
    with pytest.raises(blockdb.OutcomeUnknownError, match="another end user or reference"):
        proxied.put("k", "v", table=table, **ann)
    with pytest.raises(blockdb.OutcomeUnknownError, match="another end user or reference"):
        proxied.transact(lambda tx: tx.put("k", "v", table=table), **ann)


@pytest.mark.parametrize("text", ["", "ada", ID, "billing/ann", "/usr/bin/app", "/", "/ann#", f"{ID.upper()}/ann"])
def test_other_authors_read_as_before(text: str) -> None:
    assert Author.parse(text) == Author(text)
    assert Author.parse(text).matches(text)


@pytest.mark.parametrize("mark", [" | may include a migration", " | may include earlier changes"])
def test_a_search_ignores_the_mark_of_a_follower(mark: str) -> None:
    assert all(map(Author.parse(f"/ann#T-17{mark}").matches, ["/ann#T-17", f"/ann#T-17{mark}"]))
    assert not Author.parse(f"/ann#T-17{mark}!").matches("/ann#T-17")
    assert not Author.parse("/ann#T-17").matches(f"/ann#T-17{mark}")


@pytest.mark.parametrize(
    ("login", "recorded"),
    [
        ("eve#EXT#@corp", "eve%23EXT%23@corp"),
        (" a/%2F%\n", "%20a%2F%252F%%0A"),
        ("several users", "several%20users"),
        ("é" * 65, "é" * 42 + "%FFc8a2666a1a2bceeac205744f944a3f5bdad0fb46"),
    ],
)
def test_a_search_finds_a_substitute_by_the_real_name(login: str, recorded: str) -> None:
    author = Author(ID, recorded)
    assert all(map(author.matches, [login, f"/{login}", f"{ID}/{login}", recorded]))
    assert not any(map(author.matches, [f"{login}x", f"{ID[::-1]}/{login}"]))


def test_a_search_finds_the_principal_or_the_end_user() -> None:
    author = Author.parse(f"{ID}/ann#T-17")
    assert all(map(author.matches, [ID, "ann", "/ann", "/ann#T-17", f"{ID}/ann", f"{ID}/ann#T-17"]))
    assert not any(map(author.matches, ["", "an", "T-17", "/bob", "/ann#T-1", f"{ID[::-1]}/ann", f"{ID}/"]))


def test_kinds_are_not_read_as_letters(db: Client) -> None:
    kind: Any = "deleted"
    with pytest.raises(TypeError, match=r"such as \['deleted'\]"):
        db.activity(kinds=kind, verify=False)
