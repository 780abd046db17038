"""The end user in the author of an entry (docs/LEDGER.md, section End users)."""

import re
import zlib
from dataclasses import dataclass

_ID = re.compile("[0-9a-f]{16}")
_WITH_END_USER = re.compile(f"({_ID.pattern}|)/([^/#]+)(?:#(.+))?", re.DOTALL)
_SEVERAL_USERS = re.compile("several users:((?: [0-9a-f]{1,8})+)")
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

        A reference is also found with a mark of the command `follow` at its end. Each user and reference of a
        followed transaction finds it.
        """
        asked = Author.parse(wanted)
        if self.on_behalf_of is None or asked.on_behalf_of is None:
            is_user = self.on_behalf_of is not None and not _ID.fullmatch(wanted)
            return self._may_be(wanted) if is_user else wanted == self.principal
        unmarked = _FOLLOW_MARK.sub("", self.reference or "")
        is_same_user = self._may_be(asked.on_behalf_of) and asked.principal in ("", self.principal)
        return is_same_user and asked.reference in (None, self.reference, unmarked, *unmarked.split(" | also "))

    def _may_be(self, user: str) -> bool:
        several = _SEVERAL_USERS.fullmatch(self.on_behalf_of or "")
        if not (several and user):
            return user == self.on_behalf_of
        checksum = f"{zlib.crc32(user.encode()):08x}"
        return user in (self.on_behalf_of, "several users") or checksum.startswith(tuple(several[1].split()))


def end_user_fields(author: Author) -> dict[str, object]:
    return {"on_behalf_of": author.on_behalf_of, "reference": author.reference}


NOBODY = Author()
