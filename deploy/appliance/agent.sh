#!/bin/sh
# Prints a systemd drop-in that lets the QEMU guest agent only report on the machine and shut it down. Version 7.2 of the agent has no
# allow list, so this script reads the names of all its commands and blocks the others, including any that a later package adds.
#
#   qemu-ga --block-rpcs=help | agent.sh
set -eu

allowed='guest-sync
guest-sync-delimited
guest-ping
guest-info
guest-get-fsinfo
guest-get-host-name
guest-get-osinfo
guest-get-time
guest-get-timezone
guest-network-get-interfaces
guest-shutdown'

blocked=$(grep -v -x -F "$allowed" | paste -s -d ,)
case ,$blocked, in
  *,guest-exec,*) ;;
  *)
    echo "cannot restrict the guest agent: guest-exec is missing from its list of commands" >&2
    exit 1
    ;;
esac

cat << END
[Service]
ExecStart=
ExecStart=/usr/sbin/qemu-ga --block-rpcs=$blocked
END
