#!/usr/bin/env bash
# Plays today's corpus against version 0.9.0 and against this source, and prints the figures of both.
# Usage: compare-0.9.0.sh FILE FLAGS...
# FILE keeps the verdicts of 0.9.0, which isn't played again if it exists. The flags are for "go test".
set -euo pipefail

release=f7f39a67
# This commit has the package internal/server/stores with the wiring that 0.9.0 had in its server.
wiring=551f46da

corpus=internal/test/corpus
saved=$(realpath "${1:?name a file for the verdicts of 0.9.0}")
shift
cd "$(dirname "$0")/../../.."

if [[ ! -e $saved ]]; then
  tree=$(mktemp -d)
  trap 'rm -rf "$tree"' EXIT
  git archive "$release" | tar -x -C "$tree"
  git archive "$wiring" internal/server/stores | tar -x -C "$tree"
  mkdir "$tree/$corpus/today"
  cp "$corpus"/*.go "$tree/$corpus/today"
  rm "$tree/$corpus/today/loss_test.go"
  # Since 0.9.0, some packages have moved, and the problems' format has gained a minor version.
  perl -pi -e 's#/internal/observe/#/internal/#; s/Minor: problems.Minor, //' \
    "$tree/$corpus"/today/*.go "$tree"/internal/server/stores/*.go
  echo "Version 0.9.0:"
  (cd "$tree/$corpus/today" && go test -trimpath -timeout 0 -run Score -save "$saved" "$@")
fi

echo "This source:"
cd "$corpus"
go test -timeout 0 -run Score -compare "$saved" "$@"
