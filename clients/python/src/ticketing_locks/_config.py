"""Addresses, the client token and TLS, from arguments, variables and files."""

import ipaddress
import os
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress
from urllib.parse import SplitResult, urlsplit

from ._input import File, parse_duration, read_text, token_hint, trim, variable
from ._values import Duration, seconds

DEFAULT_ADDRESS = "127.0.0.1:5227"
DEFAULT_POLL = 10  # seconds; it fits a proxy's timeout of 15 s
MAX_TOKEN_FILE = 4 << 10
MAX_PEM_FILE = 4 << 20


class Config:
    def __init__(
        self,
        *,
        urls: str | Sequence[str] | None,
        token: str | None,
        token_file: File | None,
        ca: File | ssl.SSLContext | None,
        client_cert: File | None,
        client_key: File | None,
        poll: Duration | None,
    ) -> None:
        if token is not None and token_file is not None:
            raise ValueError("pass either token or token_file")
        if token is None and token_file is None:
            token, token_file = variable("TICKETING_TOKEN"), variable("TICKETING_TOKEN_FILE")
        self._token_file = token_file and os.path.abspath(token_file)
        self.token = _read_token(token_file) if token_file else _checked_token(token or "")

        self.poll = _poll(poll)

        ca = ca or variable("TICKETING_CA")
        if not client_cert and not client_key and not isinstance(ca, ssl.SSLContext):
            client_cert, client_key = variable("TICKETING_CLIENT_CERT"), variable("TICKETING_CLIENT_KEY")
        self.urls = _parse_urls(urls, needs_tls=bool(ca or client_cert), has_token=bool(self.token))
        self.tls = Tls(ca, client_cert, client_key)

    def reload_token(self) -> None:
        """Read the token file again. While it is being replaced, the last token stays."""
        if self._token_file and os.path.isfile(self._token_file):
            with suppress(OSError, ValueError):
                self.token = _read_token(self._token_file)


class Tls:
    """The source of the SSL context for each new connection."""

    def __init__(self, ca: File | ssl.SSLContext | None, cert: File | None, key: File | None) -> None:
        if key and not cert:
            raise ValueError("the client's private key needs its certificate: set client_cert or TICKETING_CLIENT_CERT")
        self._given = None
        if isinstance(ca, ssl.SSLContext):
            if cert:
                raise ValueError("pass either client_cert or an SSLContext: call its load_cert_chain instead")
            self._given, ca = ca, None
        self._ca, self._cert, self._key = (os.path.abspath(path) if path else None for path in (ca, cert, key))
        self._built: tuple[object, ssl.SSLContext] | None = None
        if ca or cert:
            self.context()  # reports an invalid file now

    def context(self) -> ssl.SSLContext:
        """Return a context for the current files. While they are being replaced, that is the last one."""
        if self._given:
            return self._given
        try:
            # gevent's patch replaces the class, and breaks the contexts that were created before it.
            version = (ssl.SSLContext, [_file_version(path) for path in (self._ca, self._cert, self._key) if path])
            if not self._built or self._built[0] != version:
                self._built = (version, self._build())
        except (OSError, ValueError):
            if not self._built:
                raise
        return self._built[1]

    def _build(self) -> ssl.SSLContext:
        context = _read_ca(self._ca) if self._ca else ssl.create_default_context()
        if self._cert:
            _load_certificate(context, self._cert, self._key or self._cert)
        return context


def _file_version(path: str) -> object:
    """Return a value that changes with the file. A pipe never changes, because it can be read only once."""
    if not os.path.isfile(path):
        return None
    status = os.stat(path)
    return (status.st_ino, status.st_mtime_ns, status.st_size)


def _poll(poll: Duration | None) -> float:
    if poll is not None:
        return seconds("poll", poll, 0.1, 60)
    if text := variable("TICKETING_POLL"):
        return seconds("TICKETING_POLL", parse_duration("TICKETING_POLL", text), 0.1, 60)
    return DEFAULT_POLL


def _parse_urls(urls: str | Sequence[str] | None, needs_tls: bool, has_token: bool) -> list[SplitResult]:
    if urls is None:
        if variable("TICKETING_ADDR") and not variable("TICKETING_URL"):
            # The default could be another server than the one that this machine's other clients use.
            raise ValueError("TICKETING_ADDR is not for the HTTP API: set TICKETING_URL to the servers' http.listen")
        urls = variable("TICKETING_URL") or DEFAULT_ADDRESS
    texts = filter(None, map(trim, urls.split(",") if isinstance(urls, str) else urls))
    parsed = list(dict.fromkeys(_parse_url(text, needs_tls, has_token) for text in texts))
    if not parsed:
        raise ValueError("the list of URLs is empty")
    return parsed


def _parse_url(text: str, needs_tls: bool, has_token: bool) -> SplitResult:
    if re.search("[@?#]", text):  # the text may contain a secret
        raise ValueError("invalid URL: remove the user, password and query; pass the client token separately")
    try:
        url = urlsplit((text if "://" in text else ("https://" if needs_tls else "http://") + text).rstrip("/"))
        host = (url.hostname or "").encode("idna").decode()
        valid = url.scheme in ("http", "https") and host and url.port != 0 and (url.port or "://" in text)
    except ValueError:
        valid = False
    if not valid or not re.fullmatch("[!-~]+", text):
        raise ValueError(f"invalid URL {text!r}: use a form such as https://locks.example:5227")
    if url.scheme == "http" and (needs_tls or (has_token and not _is_loopback(host))):
        raise ValueError(
            f"invalid URL {text!r}: use https:// with a CA or certificate, and with a client token beyond loopback"
        )
    return url


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _checked_token(text: str) -> str:
    token = trim(text)
    if re.search("[\0-\x1f\x7f\ud800-\udfff\ufffd]", token):  # a header can't carry these
        raise ValueError(f"invalid client token: {token_hint(token) or 'save it as plain text in UTF-8'}")
    return token


def _read_token(path: File) -> str:
    text = read_text(path, MAX_TOKEN_FILE)
    if not trim(text):
        raise ValueError(f"read {path}: the file has no client token")
    try:
        return _checked_token(text)
    except ValueError as error:
        raise ValueError(f"read {path}: {error}") from None


def _read_ca(path: File) -> ssl.SSLContext:
    lines = map(trim, read_text(path, MAX_PEM_FILE).splitlines())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # the file may have an intermediate CA
    try:
        context.load_verify_locations(cadata="\n".join(line for line in lines if line and line.isascii()))
    except (ssl.SSLError, ValueError) as error:
        raise ValueError(f"read {path}: the file has no valid certificate in PEM") from error
    return context


def _load_certificate(context: ssl.SSLContext, cert: str, key: str) -> None:
    def refuse_password() -> str:  # OpenSSL would ask on the terminal
        raise ValueError(f"read {key}: the private key is encrypted: load it into an SSLContext, and pass that as ca")

    try:
        context.load_cert_chain(cert, key, refuse_password)
        return
    except OSError as error:
        cause = error

    # OpenSSL's errors name neither the file nor the mistake.
    if "BEGIN CERTIFICATE" not in read_text(cert, MAX_PEM_FILE):
        problem = f"read {cert}: the file has no certificate in PEM"
    elif "PRIVATE KEY" not in read_text(key, MAX_PEM_FILE):
        problem = f"read {key}: the file has no private key in PEM: set client_key or TICKETING_CLIENT_KEY"
    elif "MISMATCH" in str(cause):
        problem = f"read {key}: the private key doesn't belong to the certificate in {cert}"
    else:
        problem = f"read {cert} and {key}: {cause}: save them as PEM in UTF-8, without indentation"
    raise ValueError(problem) from cause
