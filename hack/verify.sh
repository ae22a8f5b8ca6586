#!/usr/bin/env bash
# Fails if a generated file or a go.mod is stale. Files are generated in a copy, so that the working
# tree does not change and uncommitted files are included.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

mapfile -t modules < <(git ls-files -co --exclude-standard 'go.mod' '*/go.mod')

# A module of tools may need a later Go than the product. Go downloads it unless GOTOOLCHAIN forbids that.
for mod in "${modules[@]}"; do
  wanted=$(sed -n 's/^go //p' "$mod")
  found=$(go -C "$(dirname "$mod")" env GOVERSION)
  if ! printf '%s\n' "go$wanted" "$found" | sort --check=quiet --version-sort; then
    echo "missing: Go $wanted or later ($mod requires it, and go is $found); install it from https://go.dev/dl/, or set GOTOOLCHAIN=auto" >&2
    exit 1
  fi
done

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
git ls-files -coz --exclude-standard --deduplicate | tar --create --null --ignore-failed-read --files-from=- | tar --extract --directory="$copy"
make --silent --directory="$copy" generate

stale=0
for path in api deploy docs; do
  diff --recursive --unified "$path" "$copy/$path" || stale=1
done
[ "$stale" -eq 0 ] || echo "generated files are stale: run 'make generate' and commit the result" >&2

for mod in "${modules[@]}"; do
  if changes=$(go -C "$(dirname "$mod")" mod tidy -diff); then
    continue
  fi
  stale=1
  if [[ -n $changes ]]; then
    echo "$changes"
    echo "$mod is not tidy: run 'go mod tidy' in $(dirname "$mod")" >&2
  else
    echo "$mod was not checked, because 'go mod tidy' has failed" >&2
  fi
done

# With two versions of one library, the first `make demo` compiles most packages twice.
versions() { awk '/^require \(/,/^\)/ { if ($2 ~ /^v/) print $1, $2 }' "$1" | sort -k1,1; }
if join <(versions go.mod) <(versions tools/controlplane/built/go.mod) | awk '$2 != $3' | grep . >&2; then
  echo "go.mod and tools/controlplane/built/go.mod differ in these modules: upgrade the first, or exclude the version in the second" >&2
  stale=1
fi
exit "$stale"
