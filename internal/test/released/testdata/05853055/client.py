"""Uses the key that all libraries derive from a name since commit 05853055. Never edit it."""

import ticketing_locks as tl

locks = tl.Locks(name="python")
key = tl.key_for("Nightly report")
assert key == "Nightly_report~06f212f846957fbce921a9a752155bdb"

with locks.hold(key, wait=30) as first:
    first.check()

# By now the client knows the cluster's identity and its age.
with locks.hold(key, wait=30) as second:
    assert second.token > first.token
print("ok")
