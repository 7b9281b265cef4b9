"""Real servers, and a proxy that disturbs their answers. TICKETING_PROGRAM is the path of the server's program."""

import http.client
import json
import os
import shutil
import subprocess
import sys
import threading
import time
import uuid
from contextlib import closing, contextmanager, suppress
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from ticketing_locks import Locks, _claim, _keeper, _scout, _tenure, _threads, _transport

ROOT = Path(__file__).parents[3]
PROGRAM = os.environ.get("TICKETING_PROGRAM", ROOT / "bin/ticketing")
TIMEOUT = 60

for variable in [name for name in os.environ if name.startswith("TICKETING_")]:
    del os.environ[variable]


def eventually(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.005)
    return result


def has_no_threads():
    """Report whether the library's threads have ended. The keeper of a busy process ends only before a fork."""
    _keeper.prepare_fork()
    return not any(thread.name.startswith("ticketing") for thread in threading.enumerate())


def fails(error, hold, match=None):
    with pytest.raises(error, match=match) as caught, hold:
        pytest.fail("the block ran")
    return caught.value


def post(address, op, **body):
    return forward(address, f"/v1/{op}", json.dumps(body), {"Content-Type": "application/json"})


def forward(address, path, body, headers):
    with closing(http.client.HTTPConnection(address, timeout=TIMEOUT)) as connection:
        connection.request("POST", path, body, headers)
        response = connection.getresponse()
        return response.status, response.read()


def run_python(address, code, *args, cwd=None):
    command, env = [sys.executable, "-c", code, *args], os.environ | {"TICKETING_URL": address}
    return subprocess.check_output(command, env=env, cwd=cwd, text=True, timeout=TIMEOUT)


def logged(directory):
    """Return the complete lines in the log of a server. Only the error with which it exits is not JSON."""
    text = (directory / "log").read_text()
    try:
        return [json.loads(line) for line in text.split("\n")[:-1]]
    except ValueError:
        pytest.fail(f"the server has failed:\n{text}")


@contextmanager
def serve(directory, *flags):
    log = directory / "log"
    command = [PROGRAM, "serve", "--listen=127.0.0.1:0", "--http-listen=127.0.0.1:0", "--log-format=json"]
    command += ["--admin-listen=127.0.0.1:0", *flags]
    if not any("data-dir" in str(flag) for flag in flags):
        command.append("--in-memory")
    env = os.environ | {"HOME": str(directory), "XDG_RUNTIME_DIR": str(directory)}

    def address():
        assert process.poll() is None, log.read_text()
        return next((line["http"] for line in logged(directory) if line["msg"] == "serving"), None)

    with log.open("w") as file, subprocess.Popen(command, stderr=file, env=env) as process:
        try:
            yield eventually(address)
        finally:
            process.kill()


def lock_port(directory):
    """Return the address for the commands of the server that `serve` runs in a directory."""
    return next(line["listen"] for line in logged(directory) if line["msg"] == "serving")


@pytest.fixture(scope="session")
def server_directory(tmp_path_factory):
    directory = tmp_path_factory.mktemp("server")
    command = [PROGRAM, "admin", "credential", "add", "ana", "--role=admin", "--file=credentials"]
    (directory / "admin-token").write_bytes(subprocess.check_output(command, cwd=directory))
    return directory


@pytest.fixture(scope="session")
def server(server_directory):
    flags = ["--data-dir", server_directory / "data", "--admin-credentials-file", server_directory / "credentials"]
    with serve(server_directory, *flags) as address:
        eventually(lambda: post(address, "acquire", key="ready", shared=True)[0] == 200)
        yield address


@pytest.fixture(scope="session")
def admin(server, server_directory):
    """Return a function that uses the admin API as the operator ana. With fields, it sends a POST."""
    console = urlsplit(next(line["console"] for line in logged(server_directory) if "console" in line)).netloc
    token = (server_directory / "admin-token").read_text().strip()
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}

    def request(path, **fields):
        with closing(http.client.HTTPConnection(console, timeout=TIMEOUT)) as connection:
            connection.request(
                "POST" if fields else "GET", f"/api/v1/{path}", json.dumps(fields) if fields else None, headers
            )
            response = connection.getresponse()
            body = response.read()
        assert response.status == 200, body
        return json.loads(body)

    return request


@pytest.fixture(autouse=True)
def first_timeout(monkeypatch):
    """Tests count requests, so a busy machine must not cause more. The function restores the real timeout."""
    real = _transport.FIRST_TIMEOUT
    monkeypatch.setattr(_transport, "FIRST_TIMEOUT", _transport.ANSWER_TIMEOUT)
    return lambda: monkeypatch.setattr(_transport, "FIRST_TIMEOUT", real)


@pytest.fixture(autouse=True)
def patience(request, monkeypatch):
    """Lift the library's short limits, which a busy machine can exceed. Tests of these limits keep them."""
    if request.node.get_closest_marker("timing"):
        return
    monkeypatch.setattr(_claim, "CALLBACK_WAIT", TIMEOUT)
    monkeypatch.setattr(_claim, "LOOK_TIMEOUT", TIMEOUT)
    monkeypatch.setattr(_tenure, "CLEANUP_WAIT", TIMEOUT)
    monkeypatch.setattr(_tenure, "GRACE", TIMEOUT)
    monkeypatch.setattr(_tenure, "HANDLE_TRY_GRACE", TIMEOUT)
    monkeypatch.setattr(_tenure, "HURRIED_WAIT", TIMEOUT)
    monkeypatch.setattr(_threads, "EXIT_WAIT", TIMEOUT)
    monkeypatch.setattr(_transport, "TAKE_BACK_TIMEOUT", TIMEOUT)


@pytest.fixture
def full_rounds(monkeypatch):
    """A client that probes its addresses waits for all answers, also on a busy machine."""
    for name in ("MIN_STRAGGLE", "MAX_STRAGGLE", "MAX_ROUND", "PROBE_TIMEOUT"):
        monkeypatch.setattr(_scout, name, TIMEOUT)


@pytest.fixture(autouse=True)
def quiet_process():
    """The holds of earlier tests must not make this process count as busy."""
    _keeper.prepare_fork()


@pytest.fixture
def locks(server):
    return Locks(server)


@pytest.fixture
def key():
    return uuid.uuid4().hex


@pytest.fixture
def other(server, key):
    """Another client holds the key until this function is called."""
    token = json.loads(post(server, "acquire", key=key, lease="250s")[1])["token"]
    return lambda: post(server, "release", key=key, token=token)


class Relay(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        op, body = self.path.rpartition("/")[2], self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append((op, json.loads(body or "{}"), self.headers))
        headers = {name: self.headers[name] for name in ("Content-Type", "Authorization") if name in self.headers}
        send = partial(forward, self.server.target, f"/v1/{op}", body, headers)
        send.body = json.loads(body or "{}")
        self.answer(op, send)

    def do_GET(self):
        self.server.probes.append(self.headers)
        self.answer("ready", lambda: (200, b'{"ready": true}'))

    def answer(self, op, send):
        self.operations.append(op)
        fault = self.server.once.pop(op, None) or self.server.always.get(op, lambda send: send())
        answer = fault(send)
        self.close_connection = not answer
        if answer:
            self.send_response_only(answer[0])
            for name, value in {"Content-Length": len(answer[1]), **self.server.headers}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(answer[1])

    def handle(self):
        self.operations = []
        self.server.connections.append(self.operations)
        with suppress(OSError):
            super().handle()


class Proxy(ThreadingHTTPServer):
    """A fault gets a function that forwards the request. It returns the status and body, or None to hang up."""

    request_queue_size = 128

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), Relay)
        self.target, self.address = target, f"127.0.0.1:{self.server_port}"
        self.requests, self.once, self.always, self.headers = [], {}, {}, {}
        self.probes = []
        self.connections = []  # the operations on each one
        self.locks = Locks(self.address)
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def sent(self, op):
        return [body for name, body, _ in self.requests if name == op]

    def __exit__(self, *error):
        self.always.clear()
        try:  # Every test also shows that its holds leave no thread behind.
            eventually(has_no_threads)
        finally:
            self.shutdown()
            self.server_close()


@pytest.fixture
def proxy(server):
    with Proxy(server) as proxy:
        yield proxy


def swallow(send):
    send()


def refuse(status, code):
    return lambda send: (status, json.dumps({"code": code, "message": code}).encode())


@pytest.fixture
def suspend(monkeypatch):
    """Return a function that advances only the clock that counts during sleep."""
    if sys.platform != "linux":
        pytest.skip("needs Linux")
    real, slept = time.clock_gettime, []
    monkeypatch.setattr(time, "clock_gettime", lambda clock: real(clock) + sum(slept) * (clock == time.CLOCK_BOOTTIME))
    return slept.append


@pytest.fixture
def certificates(tmp_path, monkeypatch):
    """Create the self-signed pairs cert and key, and cert2 and key2, in the working directory."""
    if not shutil.which("openssl"):
        pytest.skip("needs openssl")
    monkeypatch.chdir(tmp_path)
    for pair in ("", "2"):
        command = f"openssl req -x509 -newkey ed25519 -nodes -keyout key{pair} -out cert{pair} -subj /CN=test -addext"
        subprocess.run([*command.split(), "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
