#!/bin/bash
# Writes the links of the latest release to released-links.txt. Usage: record.sh COMMIT
set -eu
commit=$1
list=admin/manual/testdata/released-links.txt
cd "$(git rev-parse --show-toplevel)"

# matches prints each match of a pattern in these paths of the version.
matches() {
  git grep -ohIE "$1" "$commit" -- "${@:2}" || true
}

pages() {
  git ls-tree -r --name-only "$commit" docs dashboards/README.md dashboards/RUNBOOK.md | grep '\.md$'
}

# The runbook is copied into each bundle, so its links count as printed.
sections() {
  local pattern='docs/[A-Za-z/-]+\.md#[a-z0-9_-]+'
  matches "$pattern" cmd/ticketing/help dashboards/RUNBOOK.md 'clients/*/README.md' ':!clients/cases'
  matches "$pattern" ':!*.md' ':!*_test.go' ':!*/manual/*' ':!clients/cases' ':!cmd/peers' ':!tools/benchmarks'
  matches 'RUNBOOK(\.md)?#[a-z0-9_-]+' dashboards deploy ':!*_test.*' ':!*.md' | sed 's|.*#|dashboards/RUNBOOK.md#|'
}

# The help of a command names its section of COMMANDS.md, unless its introduction has a link.
commands() {
  matches '^.+' cmd/ticketing/help | awk '
    function finish() { if (name != "") print "docs/COMMANDS.md#" name; name = "" }
    /^##? / { finish() }
    /^# / { name = substr($0, 3); gsub(/ /, "-", name) }
    /\]\(/ { name = "" }
    END { finish() }'
}

# A message can also name a section by its title, as in: see "Uninstall a node" in the manual.
titles() {
  matches '[A-Z][^"\]+\\?" in the manual' '*.go' '*.tmpl' '*.sh' ':!*_test.go' ':!*/manual/*' | sed -E 's/\\?".*//' |
    while read -r title; do
      anchor=$(tr 'A-Z ' 'a-z-' <<<"$title" | tr -d .)
      git grep -lE "^#+ $title\$" "$commit" -- docs CHANGELOG.md | sed "s|^[^:]*:||; s|\$|#$anchor|"
    done
}

topics() {
  matches '^\s+[A-Z][A-Za-z]+ += "[a-z-]+"' '*/manual/explain/explain.go' | sed -E 's|.*"(.*)"|topic/\1|'
}

# A page's address doesn't include its folder, so the list doesn't either.
links=$(pages; sections; titles; commands; topics)
sed -E 's|^docs/[a-z]+/|docs/|' <<<"$links" | LC_ALL=C sort -u >"$list"
