"""Files and values as people save and type them. The rules and hints are those of the commands."""

import os
import re

File = str | os.PathLike[str]

QUOTES = tuple("\"'`\u201c\u201d\u2018\u2019")
INVISIBLE = r"[\s\ufeff\u200b]"
NOT_UTF8 = "the text is not in UTF-8; save it as UTF-8"

_UNITS = {
    name: length
    for names, length in {
        "ns": 1e-9,
        "us \u00b5s \u03bcs": 1e-6,
        "ms msec millisecond milliseconds": 0.001,
        "s sec secs second seconds": 1,
        "m min mins minute minutes": 60,
        "h hr hrs hour hours": 3600,
        "d day days": 86400,
        "w week weeks": 7 * 86400,
    }.items()
    for name in names.split()
}
_NUMBER = r"(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)"
_TERM = rf"({_NUMBER})\s*([^\W\d_]+)\s*"


def trim(text: str) -> str:
    return re.sub(f"^{INVISIBLE}+|{INVISIBLE}+$", "", text)


def variable(name: str) -> str:
    text = os.environ.get(name)
    return trim(text) if text else ""


def parse_duration(name: str, text: str) -> float:
    """Return the seconds of a text such as "500ms", "1m30s" or "1 min"."""
    if re.fullmatch(_NUMBER, text):
        raise ValueError(f"invalid {name} {text!r}: add a unit, such as {text}s for seconds")
    terms = re.findall(_TERM, text) if re.fullmatch(f"(?:{_TERM})+", text) else []
    known = all(unit.lower() in _UNITS and unit != "M" for _, unit in terms)  # M means months to systemd
    if not terms or not known:
        raise ValueError(f"invalid {name} {text!r}: use a number with a unit, such as 500ms or 10s")
    return sum(float(number) * _UNITS[unit.lower()] for number, unit in terms)


def read_text(path: File, limit: int) -> str:
    """Read a file in UTF-8. Invalid bytes become U+FFFD, because comments in PEM may be Latin-1."""
    text = read_bytes(path, limit).decode("utf-8-sig", "replace")
    if "\0" in text:
        raise ValueError(f"read {path}: {NOT_UTF8}")
    return text


def read_bytes(path: File, limit: int) -> bytes:
    try:
        with open(path, "rb") as file:
            data = file.read(limit + 1)
    except FileNotFoundError as error:
        hint = _path_hint(os.fspath(path))
        if not hint:
            raise
        raise FileNotFoundError(error.errno, f"{error.strerror}; {hint}", error.filename) from None
    if len(data) > limit:
        raise ValueError(f"read {path}: file too large: the limit is {limit} bytes")
    return data


def _path_hint(path: str) -> str:
    if trim(path) != path:
        return "the white space around it counts as part of the path: remove it"
    path = "/" + path.replace(os.sep, "/")
    if path.endswith(QUOTES):
        return "the quotes count as part of the path: remove them"
    if "/~" in path:
        return "~ is not expanded to a home directory: use the full path"
    if "/$" in path:
        return "variables are not expanded: use the full path"
    return ""


def token_hint(token: str) -> str:
    """Name what looks like a mistake in a client token, or return "". The hint repeats no part of the token."""
    name, _, value = token.partition("=")
    if re.search("[\r\n]", token):
        return "it has several lines: use only the token"
    if token.startswith(QUOTES) and token.endswith(QUOTES):
        return "the quotes around it count as part of the token: remove them"
    if name and trim(value).strip("="):  # not the padding of base64
        return "it looks like name=TOKEN, and all of that counts as the token: remove the name and the equals sign"
    if re.search(INVISIBLE, token):
        return "it contains white space: use only the token, without a name or a comment"
    if re.search("[\0-\x1f\x7f-\x9f]", token):
        return "it contains control characters: save it as plain text in UTF-8"
    return ""
