#!/usr/bin/env bash
# Scores version 0.8.0 on today's workloads. It passes its arguments to "go test", as README.md shows.
set -euo pipefail

release=22365ad0
# The git object of server_test.go with the wiring of that version. All other files use only released APIs.
wiring=3f09c497ed74c6908cc57a66ade87b42a3d1c9a3

corpus=internal/test/corpus
cd "$(dirname "$0")/../../.."
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT

git archive "$release" | tar -x -C "$tree"
mkdir "$tree/$corpus"
cp "$corpus"/*.go "$tree/$corpus"
git cat-file blob "$wiring" >"$tree/$corpus/server_test.go"
cd "$tree/$corpus"
go test -trimpath -timeout 0 -run Score "$@"
