"""Evaluates the `changed_field` filter of a verified diff in the client, by the same rules as the server."""

import re

from ._diff import VALUE_BYTES_MAX, parse_small_object
from ._model import Entry

_NAME = re.compile(r"""[\w$@/-]+|"(?:[^"]|"")*"(?!")|'(?:[^']|'')*'(?!')""")


class ChangedField:
    def __init__(self, field: str) -> None:
        names = _NAME.findall(field)
        if not names or ".".join(names) != field.strip():
            raise ValueError(f"changed_field must be one field, such as customer.name, not {field!r}")
        self._path = [name[1:-1].replace(name[0] * 2, name[0]) if name[0] in "'\"" else name for name in names]

    def differs(self, old: Entry, new: Entry | None) -> bool:
        """Returns whether the field was changed or removed between two revisions. `new` is None if the record is gone.

        Values that cannot be compared count as different, so that no change is hidden.
        """
        try:
            return self._values(old) != (self._values(new) if new else [])
        except (ValueError, RecursionError):
            return True

    def _values(self, entry: Entry) -> list[object]:
        if entry.value is None or len(entry.value) > VALUE_BYTES_MAX:
            raise ValueError("the value is erased, withheld or too large")
        # An array, or a value after a byte order mark, may contain the field. The parser raises for both, so they count
        # as changed.
        has_fields = entry.value.lstrip(b" \t\r\n").startswith((b"{", b"[", b"\xef"))
        return _at(parse_small_object(entry.value), self._path) if has_fields else []


def _at(value: object, path: list[str]) -> list[object]:
    """Returns all values at a path of field names, descending into every element of the arrays on the way."""
    if not path:
        return [value]
    if isinstance(value, list):
        return [found for item in value for found in _at(item, path)]
    return _at(value[path[0]], path[1:]) if isinstance(value, dict) and path[0] in value else []
