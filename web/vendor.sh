#!/usr/bin/env bash
# Downloads the console's libraries to static/vendor. It changes only their imports of other packages to
# relative paths, so that they resolve without node_modules. It needs npm. To update a library, change
# its version in the list, run this script, review the diff, and run "go generate ./web".
set -euo pipefail
cd "$(dirname "$0")"

# package, version, licence, file in the package, file here
list=(
  "preact 11.2.0 MIT dist/preact.mjs preact.mjs"
  "preact 11.2.0 MIT hooks/dist/hooks.mjs hooks.mjs"
  "htm 3.1.1 Apache-2.0 dist/htm.mjs htm.mjs"
  "@preact/signals-core 1.14.5 MIT dist/signals-core.mjs signals-core.mjs"
  "@preact/signals 2.11.4 MIT dist/signals.mjs signals.mjs"
)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
out=static/vendor
mkdir -p "$out"

fetch() { # package version
  local dir="$work/${1//\//+}-$2"
  if [[ ! -d $dir ]]; then
    mkdir -p "$dir"
    (cd "$work" && npm pack --silent "$1@$2" | tail -1 | xargs -I{} tar xzf {} -C "$dir" --strip-components=1)
  fi
  echo "$dir"
}

{
  echo '['
  separator=
  for entry in "${list[@]}"; do
    read -r package version licence from to <<<"$entry"
    dir=$(fetch "$package" "$version")
    # Remove links to source maps, which are not included.
    sed -e 's#from"preact/hooks"#from"./hooks.mjs"#g' -e 's#from"preact"#from"./preact.mjs"#g' \
      -e 's#from"@preact/signals-core"#from"./signals-core.mjs"#g' -e '/^\/\/# sourceMappingURL=/d' \
      "$dir/$from" >"$out/$to"
    cp "$dir/LICENSE" "$out/LICENSE.${package//\//-}"
    sha=$(sha256sum "$out/$to" | cut -d' ' -f1)
    printf '%s  {"package": "%s", "version": "%s", "licence": "%s", "file": "%s", "licence_file": "%s", "sha256": "%s"}' \
      "$separator" "$package" "$version" "$licence" "$to" "LICENSE.${package//\//-}" "$sha"
    separator=$',\n'
  done
  echo
  echo ']'
} >"$out/VENDOR.json"
