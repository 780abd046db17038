"""Serialises values as JSON without losing digits. The standard `json` cannot write a `Decimal` as a number."""

import json
from collections.abc import Mapping
from decimal import Decimal

PLAIN_DECIMALS_MAX = 100


def to_json(value: object, place: str = "value") -> str:
    """Returns a value as compact JSON. `place` is the value's path, for use in error messages."""
    if isinstance(value, Mapping):
        if not all(isinstance(name, str) for name in value):
            raise TypeError(f"{place} has a name that is no str, which JSON cannot hold")
        fields = (to_json(name) + ":" + to_json(inner, f"{place}.{name}") for name, inner in value.items())
        return "{" + ",".join(fields) + "}"
    if isinstance(value, list | tuple):
        return "[" + ",".join(to_json(item, f"{place}[{i}]") for i, item in enumerate(value)) + "]"
    if isinstance(value, Decimal | float) and not Decimal(str(value)).is_finite():
        raise ValueError(f"{place} is {value}, which JSON cannot hold")
    if isinstance(value, Decimal):
        # Avoid str, which would turn 0.00000001 into 1E-8. A diff would show that as a change.
        return f"{value:f}" if -PLAIN_DECIMALS_MAX <= int(value.as_tuple().exponent) <= 0 else str(value)
    if value is None or isinstance(value, str | int | float):
        return json.dumps(value, ensure_ascii=False)
    raise TypeError(f"{place} is a {type(value).__name__}, which JSON cannot hold: convert it to a str or a Decimal")
