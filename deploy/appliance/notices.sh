#!/bin/sh
# Prints the Debian packages of a root file system, and says where their licenses and sources are.
# It fails if the license of a package is missing.
#
#   notices.sh ROOT
set -eu
root=$1

# query prints fields of each package in the root file system.
query() { dpkg-query --admindir="$root/var/lib/dpkg" --show --showformat="$1"; }

# shellcheck disable=SC2016 # dpkg-query expands the fields
name='${Package}\n' line='${Package} ${Version}: ${source:Package} (= ${source:Version}), ${Built-Using}\n'

packages=$(query "$name")
for package in $packages; do
  if [ ! -s "$root/usr/share/doc/$package/copyright" ]; then
    echo "the package $package has no license file: /usr/share/doc/$package/copyright is missing" >&2
    exit 1
  fi
done
lines=$(query "$line")

cat << END
Debian packages in the Ticketing appliance

The appliance contains the packages below. Many are under the GNU GPL or LGPL.
Their licenses are in its root file system: /usr/share/doc/PACKAGE/copyright,
and /usr/share/common-licenses.

Their programs are unchanged. Debian keeps the source code of each version at

    https://snapshot.debian.org/package/SOURCE/VERSION/

Each line names a package, and then its sources as SOURCE (= VERSION).

END
echo "$lines" | sed 's/, $//'
