#!/usr/bin/env bash
# Runs `make demo` with the agent and with the shell tool. The second run has only a loopback
# interface, if this user may create a network namespace. The last line is the total.
set -uo pipefail
unset CDPATH
cd "$(dirname "$0")/.." || exit

offline=(unshare --net sh -ec 'ip link set lo up; exec "$@"' sh)
"${offline[@]}" true 2>/dev/null || offline=()

failed=0
make --no-print-directory demo DEMO_KEEP=0 DEMO_WATCHER=agent || failed=$((failed + 1))
"${offline[@]}" make --no-print-directory demo DEMO_KEEP=0 DEMO_WATCHER=shell || failed=$((failed + 1))
echo "$((2 - failed)) passed, $failed failed, 0 skipped"
((failed == 0))
