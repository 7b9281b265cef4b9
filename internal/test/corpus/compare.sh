#!/usr/bin/env bash
# Plays the corpus of the last release against that release, and today's against this source, and prints the figures.
# Usage: compare.sh FILE FLAGS...
# FILE keeps the verdicts of the release, which isn't played again if it exists. The flags are for "go test".
set -euo pipefail

release=8513bb10

corpus=internal/test/corpus
saved=$(realpath "${1:?name a file for the verdicts of the last release}")
shift
cd "$(dirname "$0")/../../.."

if [[ ! -e $saved ]]; then
  tree=$(mktemp -d)
  trap 'rm -rf "$tree"' EXIT
  git archive "$release" | tar -x -C "$tree"
  echo "The last release:"
  (cd "$tree/$corpus" && go test -trimpath -timeout 0 -run Score -save "$saved" "$@")
fi

echo "This source:"
cd "$corpus"
go test -timeout 0 -run Score -compare "$saved" "$@"
