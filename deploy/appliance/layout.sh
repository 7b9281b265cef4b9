# shellcheck shell=bash
# What update.sh and disks.sh must agree on.

# Sizes in MiB. Updates don't repartition, so the slot can never grow. The data partition grows to the end of a larger disk.
# It has room for a node at its limits (docs/reference/limits.md), the journal and an update.
# shellcheck disable=SC2034
boot=256 slot=256 data=2048

# sha256 FILE prints the hash of a file.
sha256() { openssl sha256 -r < "$1" | cut -d ' ' -f 1; }

# partition_id FILE prints the ID of the slot for a root file system. It is made from the content, so a kernel never starts with another.
partition_id() {
  local hash
  hash=$(sha256 "$1") || return
  echo "${hash:0:8}-${hash:8:4}-${hash:12:4}-${hash:16:4}-${hash:20:12}"
}
