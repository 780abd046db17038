"""Parses and matches an entry's author, which may name an end user (docs/internals/LEDGER.md, section End users)."""

import hashlib
import re
from dataclasses import dataclass
from urllib.parse import quote

_ID = re.compile("[0-9a-f]{16}")
_WITH_END_USER = re.compile(f"({_ID.pattern}|)/([^/#]+)(?:#(.+))?", re.DOTALL)
_FOLLOW_MARK = re.compile(r" \| may include (?:a migration|earlier changes)\Z")
_SPACE = r"[ \u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000]"
_ESCAPED = re.compile(
    rf"[/#\x00-\x1f\x7f-\x9f\ufffd]|\A{_SPACE}|{_SPACE}\Z|%(?=[0-9A-F][0-9A-F])|(?<=\Aseveral) (?=users\Z)"
)
_END_USER_BYTES_MAX = 128


def _end_user_of(login: str) -> str:
    """Returns the substitute that the ledger records for a login name: escaped, and shortened if over 128 bytes."""
    escaped = _ESCAPED.sub(lambda found: quote(found[0], safe=""), login)
    whole = re.sub(r"[\ud800-\udfff]", lambda lone: f"%FE{ord(lone[0]):X}", escaped).encode()
    if len(whole) <= _END_USER_BYTES_MAX:
        return whole.decode()
    return f"{whole[:85].decode(errors='ignore')}%FF{hashlib.sha256(whole).hexdigest()[:40]}"


@dataclass(frozen=True)
class Author:
    """The principal who wrote an entry, and the end user on whose behalf it acted.

    The ledger proves that the principal named this end user, not that the end user acted.
    """

    principal: str = ""
    """With an end user, the principal's id, which may be empty. Without an end user, the whole author string."""
    on_behalf_of: str | None = None
    reference: str | None = None

    @staticmethod
    def parse(author: str | None) -> "Author":
        """Parses the `author` string of an entry or a change event."""
        parts = _WITH_END_USER.fullmatch(author or "")
        return Author(parts[1], parts[2], parts[3]) if parts else Author(author or "")

    def matches(self, wanted: str) -> bool:
        """Returns whether the `author` filter of `Client.diff`, set to `wanted`, matches this author.

        A principal's id never matches an end user. A reference also matches if the PostgreSQL connector (`follow`) has
        appended a mark to it. An end user that was recorded in escaped form also matches the original login name.
        """
        names = (wanted.removeprefix(start) for start in ("", "/", f"{self.principal}/"))
        if self.on_behalf_of and "%" in self.on_behalf_of and self.on_behalf_of in map(_end_user_of, names):
            return True
        asked = Author.parse(wanted)
        if self.on_behalf_of is None or asked.on_behalf_of is None:
            is_user = self.on_behalf_of is not None and not _ID.fullmatch(wanted)
            return wanted == (self.on_behalf_of if is_user else self.principal)
        references = (None, self.reference, _FOLLOW_MARK.sub("", self.reference or ""))
        is_same_user = asked.on_behalf_of == self.on_behalf_of and asked.principal in ("", self.principal)
        return is_same_user and asked.reference in references


def may_be_named(author: Author, wanted: str) -> bool:
    """Returns whether the filter `wanted` does not match the author, but could be the name of the author's principal.

    Entries store only principal ids, so only an unverified response from the server could rule that out.
    """
    name = wanted.partition("/")[0]
    return bool(name and not _ID.fullmatch(name) and _ID.fullmatch(author.principal)) and not author.matches(wanted)


def is_left_out(author: Author, wanted: str) -> bool:
    """Returns whether the filter `wanted` does not match the author, although the entry may be by the wanted user.

    That can happen if the author stands for several end users or references.
    """
    asked, reference = Author.parse(wanted), author.reference or ""
    several = author.on_behalf_of == "several users" or reference.startswith("overrules another user")
    if author.matches(wanted) or not (several or "| also " in reference):
        return False
    if asked.on_behalf_of is None:
        return several and not _ID.fullmatch(wanted)
    if several and "#" in (asked.reference or ""):
        return True  # The filter may be a single login name, such as /eve#EXT#@corp.example.
    may_have_reference = "| also others" in reference or f"| also {asked.reference} | " in f"| also {reference} | "
    return (
        (several or asked.on_behalf_of == author.on_behalf_of)
        and asked.principal in ("", author.principal)
        and (asked.reference is None or may_have_reference)
    )


def end_user_fields(author: Author) -> dict[str, object]:
    return {"on_behalf_of": author.on_behalf_of, "reference": author.reference}


NOBODY = Author()
