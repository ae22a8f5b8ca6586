# shellcheck shell=sh disable=SC2154
# The functions of savedrules.sh for a file with the output of "nft list ruleset". nft does not print all
# details of a rule that iptables has written, so the file does not show whose rule it is. Only whole
# tables are left out, and the kernel is asked whether they have anything of the owner.

# The first line of each table in which the cluster or 5-Spot has rules.
LOAN_TABLES='^table (inet fivespot|ip6? (kube-proxy|calico|filter|nat|mangle|raw)) [{]'

# is_from_nft FILE reports whether a file has the output of nft from a loan.
is_from_nft() { grep -qE '^(table inet fivespot|[[:space:]]chain KUBE-(KUBELET|PROXY)-CANARY) [{]' "$1"; }

without_loan_tables() { sed -E "/$LOAN_TABLES/,/^[}]/d" "$1"; }

# fixed_lines prints the lines of those tables in its input, each after the name of its table, and sorted.
# It leaves out counters, handles, and the cluster's chains, which change with each pod.
fixed_lines() {
  awk -v tables="$LOAN_TABLES" -v names="$CLUSTER_CHAINS" '
    $0 ~ tables { table = $2 " " $3 }
    /^\tchain / { is_clusters = $2 ~ names }
    { gsub(/ packets [0-9]+ bytes [0-9]+| # handle [0-9]+$/, "") }
    table && NF && !is_clusters { print table ":" $0 }
    /^\t?[}]/ { is_clusters = 0 }
    /^[}]/ { table = "" }' | sort
}

# would_load FILE reports whether nft accepts a file without the kernel's present tables. It changes nothing.
would_load() {
  content=$(cat "$1") || return
  printf 'flush ruleset\n%s\n' "$content" | system nft --check --file /dev/stdin
}

# all_match PATTERN reports whether each line of its input matches. Unlike "! grep -v", it fails if grep does.
all_match() { [ "$(grep -cvE "$1")" = 0 ]; }

# has_only_chains reports whether the tables of iptables in the output of fixed_lines have no chain of the
# owner, and nothing that iptables-save hides, such as a set.
has_only_chains() {
  awk '
    $2 ~ /^(fivespot|kube-proxy|calico):/ { next }
    /^[^:]*:(table |\t\t|\t?[}])/ { next }
    /^[^:]*:\tchain (INPUT|OUTPUT|FORWARD|PREROUTING|POSTROUTING|CNI-.*) [{]/ { next }
    { exit 1 }'
}

# has_only_clusters_rules PROGRAM reports whether iptables-save has no rule, chain or policy of the owner.
has_only_clusters_rules() {
  bundled xtables-nft-multi "$1" >"$record/live-rules" || return
  rest=$(without_clusters_lines "$record/live-rules") || return
  printf '%s\n' "$rest" | all_match '^([*]|:[A-Z]+ ACCEPT |COMMIT$|# (Generated|Completed|Warning)|$)'
}

# may_omit_loan_tables FILE reports whether those tables had no chain at the join, are in the kernel as the
# file has them, and have nothing of the owner.
may_omit_loan_tables() {
  all_match '^table ' <"$record/nftables" || return
  in_file=$(fixed_lines <"$1")
  in_kernel=$(system nft list ruleset | fixed_lines)
  if [ -z "$in_file" ] || [ "$in_file" != "$in_kernel" ]; then
    return 1
  fi
  printf '%s\n' "$in_file" | has_only_chains || return
  has_only_clusters_rules iptables-save || return
  has_only_clusters_rules ip6tables-save
}
