#!/usr/bin/env bash
# install-files.sh ROLE VERSION IMAGE DIRECTORY creates install-ROLE.yaml for kubectl, and a Helm
# chart that renders the same objects. Both are made from the kustomizations under deploy/.
#
#   ROLE    management (controller, CRD, roles, admission policies) or child (node agent, admission
#           policies)
#   IMAGE   image of the controller or the agent, with its digest
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

role=$1 version=$2 image=$3 out=$4
case $role in
  management) program=5spot-controller directories=(deploy/controller deploy/admission/management) ;; # the image as deploy/ names it
  child) program=localhost/5spot-reclaim-agent directories=(deploy/node-agent deploy/admission/child) ;;
esac
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
kustomize() { hack/quick.sh go tool -modfile=tools/dev/go.mod kustomize build "$1"; }

mkdir "$work/install"
{
  echo "resources:"
  for directory in "${directories[@]}"; do echo "  - $(realpath --relative-to="$work/install" "$directory")"; done
  echo "labels: [{pairs: {app.kubernetes.io/version: '${version//+/_}'}}]" # for kubectl fivespot check
  echo "images: [{name: $program, newName: '${image%@*}', digest: '${image#*@}'}]"
} >"$work/install/kustomization.yaml"
manifest=$out/install-$role.yaml
kustomize "$work/install" >"$manifest"
if grep ' image: ' "$manifest" | grep -v '@sha256:' >&2; then
  echo "install-$role.yaml names an image without a digest" >&2
  exit 1
fi

# The chart has the same manifests, with template expressions for the fields that values.yaml sets.
chart=$work/5spot-$role
cp -r "tools/charts/$role" "$chart"
cp "$manifest" "$chart/manifests.yaml"
mkdir -p "$chart/templates"
{
  echo '{{- if ne .Release.Namespace "5spot-system" }}' # otherwise Helm creates it
  kustomize "$chart" | sed --regexp-extended \
    -e '0,/^---$/s//{{- end }}\n---/' \
    -e "s/^( *)- '\{\{ flags \}\}'$/\1{{- range \$flag, \$value := .Values.flags }}\n\1- --{{ \$flag }}={{ \$value }}\n\1{{- end }}/" \
    -e "s/imagePullSecrets: \[\]$/imagePullSecrets: '{{ optional }}'/" \
    -e "s/^( *)(\w+): '\{\{ optional \}\}'$/\1{{- with .Values.\2 }}\n\1\2: {{ toJson . }}\n\1{{- end }}/" \
    -e "s/'(\{\{.*\}\})'$/\1/"
} >"$chart/templates/$role.yaml"
if [[ $role == management ]]; then # in a child cluster the namespace is part of the contract
  sed --in-place -e 's/"5spot-system"/.Values.namespace/' -e 's/5spot-system/{{ .Values.namespace }}/g' "$chart/templates/$role.yaml"
else
  {
    echo '{{- if .Values.enforcePodSecurity }}'
    kustomize deploy/admission/pod-security
    echo '{{- end }}'
  } >"$chart/templates/pod-security.yaml"
fi
rm "$chart/manifests.yaml" "$chart/kustomization.yaml"
sed --in-place -e "s|IMAGE_REPOSITORY|${image%@*}|" -e "s|IMAGE_DIGEST|${image#*@}|" "$chart/values.yaml"
sed --in-place -e "s|CHART_VERSION|${version#v}|" -e "s|APP_VERSION|$version|" "$chart/Chart.yaml"
hack/pack.sh "$chart" "$out/5spot-$role-${version#v}.tgz"
