"""The parser of client.json. It passes the cases in internal/clientlib/clientfile/testdata/cases.json."""

import json
import re
from dataclasses import dataclass, field
from typing import Any, NoReturn

from ._input import NOT_UTF8, File, read_bytes, trim

FORMAT = 1
MAX_FORMAT = 2**31 - 1
MAX_SIZE = 1 << 20

_ADVICE = 'use the client.json that "ticketing generate" wrote'


@dataclass(frozen=True)
class ClientFile:
    name: str
    addresses: list[str]
    urls: list[str]
    tls: bool
    server_name: str
    ca: str
    token: str = field(repr=False)
    cert: str
    key: str = field(repr=False)


def read_client_file(path: File) -> ClientFile:
    """Return the file's content. No error repeats a value, because each may be a secret."""
    try:
        data = read_bytes(path, MAX_SIZE)
    except OSError as error:
        raise type(error)(error.errno, f"client file: {error.strerror}", error.filename) from None
    try:
        return _parse(data)
    except ValueError as error:
        raise ValueError(f"client file {path}: {error}") from None


def _parse(data: bytes) -> ClientFile:
    members = _decode_object(data)
    number = members.get("format")
    if type(number) is not int or not 1 <= number <= MAX_FORMAT:
        raise ValueError('"format" must be a whole number from 1: check that this is a client.json')
    if number > FORMAT:
        raise ValueError(f"format {number} is too new: upgrade this client, which reads format {FORMAT}")

    content = ClientFile(
        name=_text(members, "name"),
        addresses=_texts(members, "addresses"),
        urls=_texts(members, "urls"),
        tls=_member(members, "tls", False, "true or false"),
        server_name=trim(_text(members, "server_name")),
        ca=_text(members, "ca"),
        token=trim(_text(members, "token")),
        cert=_text(members, "cert"),
        key=_text(members, "key"),
    )
    if re.search("[\0-\x1f\x7f-\x9f\ud800-\udfff\ufffd]", content.token):
        raise ValueError('"token" must be one line of plain text in UTF-8')
    if bool(content.cert) != bool(content.key):
        raise ValueError('"cert" and "key" must be set together')
    if (content.cert or content.server_name) and not (content.ca or content.tls):
        raise ValueError('"cert" and "server_name" need "ca" or "tls"')
    return content


def _decode_object(data: bytes) -> dict[str, Any]:
    def refuse_constant(name: str) -> NoReturn:
        raise ValueError(name)

    members, problem = None, f"not a JSON object: {_ADVICE}"
    try:
        members = json.loads(data, parse_constant=refuse_constant)
    except json.JSONDecodeError as error:  # it has the whole text, so it must not become the context of another error
        problem = f"invalid JSON in line {error.lineno}: {_ADVICE}"
    except UnicodeDecodeError:
        problem = NOT_UTF8
    except (ValueError, RecursionError):
        problem = f"invalid JSON: {_ADVICE}"
    if not isinstance(members, dict):
        raise ValueError(problem)
    return members


def _member(members: dict[str, Any], name: str, default: object, kind: str) -> Any:
    value = members.get(name)
    if value is None:
        return default
    if type(value) is not type(default):
        raise ValueError(f'"{name}" must be {kind}')
    return value


def _text(members: dict[str, Any], name: str) -> str:
    return str(_member(members, name, "", "a string"))


def _texts(members: dict[str, Any], name: str) -> list[str]:
    entries = _member(members, name, [], "a list of strings")
    if not all(isinstance(entry, str) for entry in entries):
        raise ValueError(f'"{name}" must be a list of strings')
    return [trim(entry) for entry in entries]
