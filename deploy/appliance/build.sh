#!/usr/bin/env bash
# Builds the appliance in DIRECTORY: disk images for virtual machines, a file that updates running ones, and
# the notices of both. DESIGN.md explains its steps.
#
#   build.sh DIRECTORY
#
# SIGNING_KEY names the key that signs updates. APT_SOURCES names the file with the Debian package sources, by
# default those of this machine. BUILD_NUMBER replaces the time of the build, as YYYYMMDDhhmmss in UTC.
set -euo pipefail
umask 022

number=${BUILD_NUMBER:-$(date -u +%Y%m%d%H%M%S)}
if ! [[ $number =~ ^[1-9][0-9]{13}$ ]]; then
  echo "BUILD_NUMBER must be a time in the form YYYYMMDDhhmmss: $number" >&2
  exit 1
fi

mkdir -p "$1/parts"
out=$(cd "$1" && pwd)
key=${SIGNING_KEY:+$(realpath "$SIGNING_KEY")}
cd "$(dirname "$0")"

VERSION=$(cat ../../cmd/ticketing/VERSION)
BUILD=$(mktemp -d)
export VERSION BUILD
trap 'rm -rf --one-file-system "$BUILD"' EXIT
parts=$out/parts
name=$out/ticketing-$VERSION-appliance

if [[ -z $key ]]; then
  key=$out/test-signing-key.pem
  [[ -e $key ]] || (umask 077 && openssl genpkey -algorithm ed25519 -out "$key")
  echo "warning: SIGNING_KEY is not set, so this appliance accepts updates that are signed with $key" >&2
fi
openssl pkey -in "$key" -pubout -out "$BUILD/update-key.pem"

./debian.sh "$BUILD/root" "$parts"
CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -trimpath -ldflags='-s -w' -o "$BUILD/ticketing" ../../cmd/ticketing
go run ./service "$BUILD" > "$parts/level"
./root.sh "$BUILD/root"
mksquashfs "$BUILD/root" "$parts/system.squashfs" -noappend -quiet -no-progress -comp zstd -Xcompression-level 6

./update.sh "$parts" "$key" "$VERSION.$number" "$BUILD/numbered"
./disks.sh "$parts" "$BUILD/numbered" "$name" qcow2 vhdx ova
mv "$BUILD/numbered/update" "$name.update"
# The root file system has the notices too, but the appliance has no login from which to read them.
cat "$BUILD/DEBIAN-PACKAGES" <(echo) "$BUILD/NOTICES" > "$name-notices.txt"

echo "built $VERSION.$number"
ls -sh "$name"*
