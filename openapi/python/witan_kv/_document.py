"""How the bytes of a settings file become its values. A ValueError from here never quotes the file."""

from __future__ import annotations

import json
from typing import Any, Callable, Mapping, NoReturn

from . import _callback

Parser = Callable[[str], object]


def parse_json(body: bytes) -> dict[str, Any]:
    document = json.loads(decode(body, errors="surrogatepass"), parse_constant=reject_constant)
    if not isinstance(document, dict):
        raise ValueError("it must be a JSON object")
    return document


def parse_with(parse: Parser, body: bytes) -> dict[str, Any]:
    """Calls the program's parser. Its errors can quote passwords, so only their type is kept."""
    text = decode(body)
    try:
        document = plain(parse(text))
    except BaseException as error:
        if _callback.is_ctrl_c(error):
            raise
        problem = f"the parser has failed with {type(error).__name__}"
    else:
        if isinstance(document, dict):
            return document
        problem = "the parser must return a mapping"
    raise ValueError(problem)  # outside the except block, so that it has no context


def decode(body: bytes, errors: str = "strict") -> str:
    """Accepts the encodings of JSON, such as the UTF-16 that PowerShell writes, and drops a byte order mark."""
    try:
        return body.decode(json.detect_encoding(body), errors)
    except UnicodeDecodeError as error:  # it holds the whole file
        problem = str(error)
    raise ValueError(problem)


def plain(value: object) -> object:
    """Copies a parser's own kinds of mappings and lists into those that can be searched, compared and copied."""
    if isinstance(value, Mapping):
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, list):
        return [plain(item) for item in value]
    return value


def reject_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not JSON")
