"""SSL contexts, from PEM files or from a client file."""

import os
import re
import ssl
import stat
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ._client_file import ClientFile
from ._input import File, read_text, trim
from ._log import warn

MAX_PEM_FILE = 4 << 20


class Tls:
    """The source of the SSL context for each new connection."""

    server_name = ""  # replaces the host of a URL in the check of its certificate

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
            version = (ssl.SSLContext, [file_version(path) for path in (self._ca, self._cert, self._key) if path])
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


class ClientFileTls(Tls):
    """The TLS settings in one version of a client file."""

    def __init__(self, content: ClientFile) -> None:
        super().__init__(None, None, None)
        self._content = content
        self.server_name = content.server_name
        if content.ca or content.cert:
            self.context()  # reports invalid PEM now

    def _build(self) -> ssl.SSLContext:
        content = self._content
        context = _trust(content.ca, '"ca"') if content.ca else ssl.create_default_context()
        if content.cert:
            with _private_file(_clean_pem(f"{content.cert}\n{content.key}")) as path:
                try:
                    context.load_cert_chain(path, password="")  # without one, OpenSSL could ask on the terminal
                except ssl.SSLError:
                    raise ValueError('"cert" and "key" must be a certificate and its unencrypted key in PEM') from None
        return context


@contextmanager
def _private_file(text: str) -> Iterator[str]:
    """Yield a path with the text, because the ssl module loads keys only from files. On Linux, it stays in memory."""
    if hasattr(os, "memfd_create") and os.path.isdir("/proc/self/fd"):
        with open(os.memfd_create("ticketing"), "w") as file:
            file.write(text)
            file.flush()
            yield f"/proc/self/fd/{file.fileno()}"
        return
    with tempfile.TemporaryDirectory() as directory:  # only its owner can enter it
        path = Path(directory, "client.pem")
        path.write_text(text)
        yield str(path)


def file_version(path: str) -> object:
    """Return a value that changes with the file. A pipe never changes, because it can be read only once."""
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return (status.st_ino, status.st_mtime_ns, status.st_size) if stat.S_ISREG(status.st_mode) else None


def _clean_pem(text: str) -> str:
    lines = map(trim, text.splitlines())
    return "".join(f"{line}\n" for line in lines if line and line.isascii())


def _read_ca(path: File) -> ssl.SSLContext:
    return _trust(read_text(path, MAX_PEM_FILE), f"read {path}: the file")


def _trust(pem: str, source: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # the file may have an intermediate CA
    clean = _clean_pem(pem)
    try:
        context.load_verify_locations(cadata=clean)
    except (ssl.SSLError, ValueError) as error:
        raise ValueError(f"{source} has no valid certificate in PEM") from error
    # OpenSSL silently skips a certificate whose first line is damaged.
    last_lines = re.findall(r"^[^#\n]*END CERTIFICATE", pem, re.MULTILINE)
    if clean.splitlines().count("-----BEGIN CERTIFICATE-----") < len(last_lines):
        warn("%s has a damaged certificate, which is ignored: copy it again", source)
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
