"""The filter `changed_field` of a verified diff. It decides as the server does."""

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
        """Whether a step has changed or removed the field. One that cannot be compared counts, so nothing is hidden."""
        try:
            return self._values(old) != (self._values(new) if new else [])
        except (ValueError, RecursionError):
            return True

    def _values(self, entry: Entry) -> list[object]:
        if entry.value is None or len(entry.value) > VALUE_BYTES_MAX:
            raise ValueError("the value is erased, withheld or too large")
        # An array, or a text behind a byte order mark, may have the field. The parser refuses both.
        has_fields = entry.value.lstrip(b" \t\r\n").startswith((b"{", b"[", b"\xef"))
        return _at(parse_small_object(entry.value), self._path) if has_fields else []


def _at(value: object, path: list[str]) -> list[object]:
    """What a path leads to. It enters the arrays on its way."""
    if not path:
        return [value]
    if isinstance(value, list):
        return [found for item in value for found in _at(item, path)]
    return _at(value[path[0]], path[1:]) if isinstance(value, dict) and path[0] in value else []
