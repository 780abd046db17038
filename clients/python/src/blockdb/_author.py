"""The end user in the author of an entry (docs/LEDGER.md, section End users)."""

import re
from dataclasses import dataclass

_ID = re.compile("[0-9a-f]{16}")
_WITH_END_USER = re.compile(f"({_ID.pattern}|)/([^/#]+)(?:#(.+))?", re.DOTALL)
_FOLLOW_MARK = re.compile(r" \| may include (?:a migration|earlier changes)\Z")


@dataclass(frozen=True)
class Author:
    """Who wrote an entry, and on whose behalf. The ledger proves that the principal has named this user."""

    principal: str = ""
    """An id or empty if there is an end user, and otherwise the whole author."""
    on_behalf_of: str | None = None
    reference: str | None = None

    @staticmethod
    def parse(author: str | None) -> "Author":
        """Reads the `author` of an entry or an event."""
        parts = _WITH_END_USER.fullmatch(author or "")
        return Author(parts[1], parts[2], parts[3]) if parts else Author(author or "")

    def matches(self, wanted: str) -> bool:
        """Whether `Client.diff` finds it with this `author`. An id never finds an end user.

        A reference is also found with a mark of the command `follow` at its end.
        """
        asked = Author.parse(wanted)
        if self.on_behalf_of is None or asked.on_behalf_of is None:
            is_user = self.on_behalf_of is not None and not _ID.fullmatch(wanted)
            return wanted == (self.on_behalf_of if is_user else self.principal)
        references = (None, self.reference, _FOLLOW_MARK.sub("", self.reference or ""))
        is_same_user = asked.on_behalf_of == self.on_behalf_of and asked.principal in ("", self.principal)
        return is_same_user and asked.reference in references


def is_left_out(author: Author, wanted: str) -> bool:
    """Whether a search misses an author of several users or references, which may include the wanted ones."""
    asked, several, reference = Author.parse(wanted), author.on_behalf_of == "several users", author.reference or ""
    if author.matches(wanted) or not (several or "| also " in reference):
        return False
    if asked.on_behalf_of is None:
        return several and "/" not in wanted and not _ID.fullmatch(wanted)
    may_have_reference = "| also others" in reference or f"| also {asked.reference} | " in f"| also {reference} | "
    return (
        (several or asked.on_behalf_of == author.on_behalf_of)
        and asked.principal in ("", author.principal)
        and (asked.reference is None or may_have_reference)
    )


def end_user_fields(author: Author) -> dict[str, object]:
    return {"on_behalf_of": author.on_behalf_of, "reference": author.reference}


NOBODY = Author()
