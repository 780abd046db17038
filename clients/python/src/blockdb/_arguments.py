"""Checks arguments against their type annotations at run time.

A write cannot be undone, so an argument of the wrong type is rejected rather than converted.
"""

import inspect
from collections.abc import Callable
from functools import cache, wraps
from types import UnionType
from typing import Any, Literal, TypeVar, Union, cast, get_args, get_origin, get_type_hints

Checked = TypeVar("Checked", bound=Callable[..., Any])


def checked(target: Checked) -> Checked:
    """Decorates a function so that it raises a TypeError for an argument that does not match its annotation.

    On a class, it decorates the constructor and all public methods.
    """
    if isinstance(target, type):
        for name, method in list(vars(target).items()):
            if inspect.isfunction(method) and (name == "__init__" or not name.startswith("_")):
                setattr(target, name, checked(method))
        return target
    names = list(inspect.signature(target).parameters)
    hints = cache(lambda: get_type_hints(target))  # Resolved lazily, once all names are defined.

    @wraps(target)
    def check(*arguments: Any, **options: Any) -> Any:
        for name, value in (*zip(names, arguments, strict=False), *options.items()):
            if name in hints() and not _fits(value, hints()[name]):
                expected = inspect.formatannotation(hints()[name])
                raise TypeError(f"{name} of {target.__qualname__} must be {expected}, not {type(value).__name__}")
        return target(*arguments, **options)

    return cast(Checked, check)


def _fits(value: object, hint: Any) -> bool:
    """Returns whether a value matches a type hint. Elements are not checked, as that would consume an iterator."""
    origin = get_origin(hint) or hint
    if origin in (Union, UnionType):
        return any(_fits(value, each) for each in get_args(hint))
    if origin is Literal:
        return isinstance(value, type(get_args(hint)[0]))
    if origin is bool:
        return value is None or isinstance(value, bool)
    return not isinstance(value, bool) and isinstance(value, int | float if origin is float else origin)
