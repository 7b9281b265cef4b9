"""Finds the client files that are installed on this host, by the rule of the `ticketing` command.

The library never connects with a file that it has only found. But such a file shows that the default address may be the
wrong server, which would grant a key that the right one has given to somebody else.
"""

import os
from contextlib import suppress

from ._client_file import read_client_file

CLIENT_DIR = "/etc/ticketing-client"  # where a bundle's installer puts client files when it runs as root
USER_CLIENT_DIR = ".config/ticketing"  # that place for other users, below their home directory
MAX_FILES = 64  # that are examined in each directory

_DEFAULT_ADDRESSES = {"127.0.0.1", "127.0.0.1:5225", "localhost", "localhost:5225"}


def files_of_other_servers() -> list[str]:
    """Return the installed client files that don't lead to this host's server. One that can't be read counts too."""
    try:
        files = _files_in(CLIENT_DIR)
    except PermissionError:
        files = [os.path.join(CLIENT_DIR, "NAME.json")]
    except OSError:
        files = []
    for home in _homes():
        with suppress(OSError):  # most users have none
            files += _files_in(os.path.join(home, USER_CLIENT_DIR))
    return [path for path in files if not _is_for_default_address(path)]


def _homes() -> list[str]:
    """Return the home directories of this user, and of the one who has called sudo."""
    homes = [os.environ.get("HOME", "")]
    if sudo_user := os.environ.get("SUDO_USER"):
        homes.append(os.path.expanduser("~" + sudo_user))
    return list(filter(os.path.isabs, dict.fromkeys(homes)))


def _files_in(directory: str) -> list[str]:
    names = sorted(name for name in os.listdir(directory) if name.endswith(".json"))
    return [os.path.join(directory, name) for name in names[:MAX_FILES]]


def _is_for_default_address(path: str) -> bool:
    if not os.path.isfile(path):
        return False
    try:
        content = read_client_file(path)
    except (OSError, ValueError):
        return False
    uses_tls = content.ca or content.tls
    return not uses_tls and bool(content.addresses) and _DEFAULT_ADDRESSES.issuperset(content.addresses)
