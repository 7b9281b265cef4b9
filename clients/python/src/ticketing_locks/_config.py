"""Addresses, the client token and TLS, from arguments, variables and files."""

import ipaddress
import os
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from urllib.parse import SplitResult, urlsplit

from ._client_file import ClientFile, read_client_file
from ._input import File, parse_duration, read_text, token_hint, trim, variable
from ._installed import files_of_other_servers
from ._tls import ClientFileTls, Tls, file_version
from ._values import Duration, seconds

DEFAULT_ADDRESS = "127.0.0.1:5227"
DEFAULT_POLL = 10  # seconds; it fits a proxy's timeout of 15 s
MAX_TOKEN_FILE = 4 << 10

CLIENT_FILE = "TICKETING_CLIENT_FILE"
# The variables that a client file replaces.
SEPARATE = [f"TICKETING_{name}" for name in ("URL", "ADDR", "TOKEN", "TOKEN_FILE", "CA", "CLIENT_CERT", "CLIENT_KEY")]


@dataclass(frozen=True)
class Credentials:
    """What a request to one URL uses."""

    token: str = field(repr=False)
    tls: Tls


@dataclass(frozen=True, eq=False)
class Version:
    """One valid version of a client file."""

    urls: list[SplitResult]
    ca: str
    credentials: Credentials


class Config:
    """It uses a client file or the separate settings, never both (docs/internals/CLIENT.md, "The client file")."""

    def __init__(
        self,
        *,
        client_file: File | None,
        urls: str | Sequence[str] | None,
        token: str | None,
        token_file: File | None,
        ca: File | ssl.SSLContext | None,
        client_cert: File | None,
        client_key: File | None,
        poll: Duration | None,
    ) -> None:
        self.poll = _poll(poll)
        arguments = {
            "urls": urls,
            "token": token,
            "token_file": token_file,
            "ca": ca,
            "client_cert": client_cert,
            "client_key": client_key,
        }
        path = _chosen_client_file(client_file, [name for name, value in arguments.items() if value is not None])
        self.source: FromClientFile | _FromSettings
        if path:
            self.source = FromClientFile(path)
        else:
            self.source = _FromSettings(urls, token, token_file, ca, client_cert, client_key)
        self.client_file = path and os.path.abspath(path)
        is_named = path or urls is not None or variable("TICKETING_URL")
        self.other_servers = [] if is_named else files_of_other_servers()  # their client files

    def check_server(self) -> None:
        """Raise ValueError if the default address may be the wrong server."""
        if self.other_servers:
            raise ValueError(
                "no server is named, and a client file for another server is installed: "
                f"set {CLIENT_FILE} to {' or '.join(self.other_servers)} to use that server, "
                f"or TICKETING_URL to http://{DEFAULT_ADDRESS} to use the one on this machine"
            )

    @property
    def urls(self) -> list[SplitResult]:
        """A replaced client file replaces this list. It is never changed."""
        return self.source.urls


def _chosen_client_file(path: File | None, others: list[str]) -> File | None:
    """Return the client file that counts, if any. `others` are the names of the separate arguments that are set."""
    source = "client_file"
    if not path and "urls" not in others:
        source, path = CLIENT_FILE, variable(CLIENT_FILE)
        others = others + [name for name in SEPARATE if variable(name)]
    if path and others:
        raise ValueError(
            f"{source} and {others[0]} cannot be used together: the client file has the URLs, the CA and the token; "
            "remove one of the two"
        )
    return path or None


class FromClientFile:
    """Which version of the file counts, and which of its URLs (docs/internals/CLIENT.md, "A replaced file").

    It has no mutex, which a fork could leave locked. If two threads replace _in_use at once, a URL is checked again.
    """

    def __init__(self, path: File) -> None:
        self.path = os.path.abspath(path)
        self._stamp = file_version(self.path)
        self._problem = ""  # why the file is invalid now
        self._content = read_client_file(path)
        self.newest = _parse_version(path, self._content)  # the last valid one
        self._credentials: dict[SplitResult, Credentials] = {}  # also of dropped URLs, for requests under way
        self._use(self.newest, self.newest.urls)

    @property
    def urls(self) -> list[SplitResult]:
        return self._in_use[1]

    def credentials(self, url: SplitResult) -> Credentials:
        return self._credentials[url]

    def reload(self) -> None:
        try:
            stamp = file_version(self.path)
            if stamp in (None, self._stamp):
                return
            content = read_client_file(self.path)
            version = self.newest if content == self._content else _parse_version(self.path, content)
        except (OSError, ValueError) as error:
            self._problem = str(error)
            return
        if self._continues(version):
            self._use(version, self.urls)
        self.newest, self._content, self._stamp, self._problem = version, content, stamp, ""

    def unchecked(self) -> tuple[Version, list[SplitResult]]:
        """Return the newest version, and those of its URLs that need a check."""
        newest, (version, listed) = self.newest, self._in_use
        return newest, [url for url in newest.urls if version is not newest or url not in listed]

    def admit(self, version: Version, url: SplitResult) -> None:
        """Note that a URL has passed its check with the credentials of a version, unless the file has changed again."""
        if version is self.newest:
            self._use(version, [*self.urls, url])

    def uses(self, version: Version) -> bool:
        return version is self._in_use[0]

    def explain_rejection(self, token: str) -> str:
        unproven = "" if self.uses(self.newest) else "its new URLs have not shown the cluster in use"
        if reason := self._problem or unproven:
            return f"the server rejects the client token from an earlier version of {self.path}: {reason}"
        problem = "rejects the client token" if token else "requires a client token"
        return f"the server {problem}: the client file {self.path} may be outdated, or for another cluster"

    def _continues(self, version: Version) -> bool:
        """Report whether a version is for the servers in use, so that its credentials need no check."""
        in_use, listed = self._in_use
        known = [url in listed for url in version.urls]
        return all(known) or (any(known) and version.ca == in_use.ca)

    def _use(self, version: Version, checked: list[SplitResult]) -> None:
        """Let the credentials of a version count, and drop the URLs that it doesn't have."""
        listed = [url for url in version.urls if url in checked]
        if listed:
            self._credentials.update(dict.fromkeys(listed, version.credentials))
            self._in_use = (version, listed)


def _parse_version(path: File, content: ClientFile) -> Version:
    try:
        if not content.urls:
            raise ValueError('no "urls": Python needs the HTTP API; set http = true in cluster.toml, and render again')
        urls = _parse_urls(content.urls, needs_tls=bool(content.ca or content.tls), has_token=bool(content.token))
        return Version(urls, content.ca, Credentials(content.token, ClientFileTls(content)))
    except ValueError as error:
        raise ValueError(f"client file {path}: {error}") from None


class _FromSettings:
    def __init__(
        self,
        urls: str | Sequence[str] | None,
        token: str | None,
        token_file: File | None,
        ca: File | ssl.SSLContext | None,
        client_cert: File | None,
        client_key: File | None,
    ) -> None:
        if token is not None and token_file is not None:
            raise ValueError("pass either token or token_file")
        if token is None and token_file is None:
            token, token_file = variable("TICKETING_TOKEN"), variable("TICKETING_TOKEN_FILE")
        self._token_file = token_file and os.path.abspath(token_file)
        token = _read_token(token_file) if token_file else _checked_token(token or "")

        ca = ca or variable("TICKETING_CA")
        if not client_cert and not client_key and not isinstance(ca, ssl.SSLContext):
            client_cert, client_key = variable("TICKETING_CLIENT_CERT"), variable("TICKETING_CLIENT_KEY")
        self.urls = _parse_urls(urls, needs_tls=bool(ca or client_cert), has_token=bool(token))
        self._credentials = Credentials(token, Tls(ca, client_cert, client_key))

    def credentials(self, url: SplitResult) -> Credentials:
        return self._credentials

    def reload(self) -> None:
        """Read the token file again. While it is being replaced, the last token stays."""
        if self._token_file and os.path.isfile(self._token_file):
            with suppress(OSError, ValueError):
                self._credentials = replace(self._credentials, token=_read_token(self._token_file))

    def explain_rejection(self, token: str) -> str:
        if not token:
            return (
                "the server requires a client token: set TICKETING_TOKEN_FILE, or set TICKETING_CLIENT_FILE to "
                "a client file from the server's admin; "
                "for the package's server, root can copy /etc/ticketing/local-client.json"
            )
        return f"the server rejects the client token: {token_hint(token) or 'it may be for another server, or revoked'}"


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
            f"invalid URL {text!r}: use https:// with a CA or certificate, and with a client token except on localhost"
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
