"""Addresses, the client token and TLS, from arguments, variables and files."""

import ipaddress
import os
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress
from urllib.parse import SplitResult, urlsplit

File = str | os.PathLike[str]

DEFAULT_ADDRESS = "127.0.0.1:5227"
MAX_TOKEN_FILE = 4 << 10
MAX_CA_FILE = 4 << 20


class Config:
    def __init__(
        self,
        urls: str | Sequence[str] | None,
        token: str | None,
        token_file: File | None,
        ca: File | ssl.SSLContext | None,
    ) -> None:
        if token is not None and token_file is not None:
            raise ValueError("pass either token or token_file")
        if token is None and token_file is None:
            token, token_file = _variable("TICKETING_TOKEN"), _variable("TICKETING_TOKEN_FILE")
        self._token_file = token_file and os.path.abspath(token_file)
        self._token = _read_token(token_file) if token_file else _checked_token(token or "")

        ca = ca or _variable("TICKETING_CA")
        if urls is None:
            if _variable("TICKETING_ADDR") and not _variable("TICKETING_URL"):
                # The default could be another server than the one that this machine's other clients use.
                raise ValueError(
                    "TICKETING_ADDR is not for the HTTP API: set TICKETING_URL to the servers' http.listen"
                )
            urls = _variable("TICKETING_URL") or DEFAULT_ADDRESS
        texts = filter(None, map(_trim, urls.split(",") if isinstance(urls, str) else urls))
        self.urls = list(dict.fromkeys(_parse_url(text, bool(ca), bool(self._token)) for text in texts))
        if not self.urls:
            raise ValueError("the list of URLs is empty")

        self._ca_file = self._tls = None
        if isinstance(ca, ssl.SSLContext):
            self._tls = ca
        elif ca:
            self._ca_file, self._tls = os.path.abspath(ca), _read_ca(ca)
        elif any(url.scheme == "https" for url in self.urls):
            self._tls = ssl.create_default_context()

    def token(self) -> str:
        """Return the current client token. While its file is being replaced, that is the last one."""
        if self._token_file and os.path.isfile(self._token_file):
            with suppress(OSError, ValueError):
                self._token = _read_token(self._token_file)
        return self._token

    def tls(self) -> ssl.SSLContext | None:
        if self._ca_file and os.path.isfile(self._ca_file):
            with suppress(OSError, ValueError):
                self._tls = _read_ca(self._ca_file)
        return self._tls


def _parse_url(text: str, has_ca: bool, has_token: bool) -> SplitResult:
    if re.search("[@?#]", text):  # the text may contain a secret
        raise ValueError("invalid URL: remove the user, password and query; pass the client token separately")
    try:
        url = urlsplit((text if "://" in text else ("https://" if has_ca else "http://") + text).rstrip("/"))
        host = (url.hostname or "").encode("idna").decode()
        valid = url.scheme in ("http", "https") and host and url.port != 0 and (url.port or "://" in text)
    except ValueError:
        valid = False
    if not valid or not re.fullmatch("[!-~]+", text):
        raise ValueError(f"invalid URL {text!r}: use a form such as https://locks.example:5227")
    if url.scheme == "http" and (has_ca or (has_token and not _is_loopback(host))):
        raise ValueError(f"invalid URL {text!r}: use https:// with a CA, and with a client token beyond loopback")
    return url


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _variable(name: str) -> str:
    return _trim(os.environ.get(name, ""))


def _trim(text: str) -> str:
    return re.sub(r"^[\s\ufeff\u200b]+|[\s\ufeff\u200b]+$", "", text)


def _read_text(path: File, limit: int) -> str:
    with open(path, "rb") as file:
        data = file.read(limit + 1)
    if len(data) > limit:
        raise ValueError(f"read {path}: file too large: the limit is {limit} bytes")
    little, big = data[:2] == b"\xff\xfe" or data[1:2] == b"\0", data.startswith((b"\xfe\xff", b"\0"))
    return data.decode("utf-16-le" if little else "utf-16-be" if big else "utf-8", "replace")


def _checked_token(text: str) -> str:
    token = _trim(text)
    if re.search("[\0-\x1f\x7f\ud800-\udfff\ufffd]", token):
        raise ValueError("invalid client token: use one line of plain text")
    return token


def _read_token(path: File) -> str:
    if token := _checked_token(_read_text(path, MAX_TOKEN_FILE)):
        return token
    raise ValueError(f"read {path}: the file has no client token")


def _read_ca(path: File) -> ssl.SSLContext:
    lines = map(_trim, _read_text(path, MAX_CA_FILE).splitlines())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # the file may have an intermediate CA
    try:
        context.load_verify_locations(cadata="\n".join(line for line in lines if line and line.isascii()))
    except (ssl.SSLError, ValueError) as error:
        raise ValueError(f"read {path}: the file has no valid certificate in PEM") from error
    return context
