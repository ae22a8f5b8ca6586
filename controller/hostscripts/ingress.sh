# shellcheck shell=sh disable=SC2154
# The functions of join.sh that keep local users from the private key of k0smotron's proxy. For a control
# plane with spec.ingress, k0smotron uploads server.key, and after the download of k0s writes a copy to
# server.pem with mode 666. The proxy's pod mounts their directory. files.sh removes the copy.

# PROXY_GROUP is the group of the user in the image haproxy.
PROXY_GROUP=99

# is_fresh_upload FILE reports whether a file was written during this attempt, which begins with the token.
# A file from before the clock was set back has a time in the future.
is_fresh_upload() {
  first_upload=$root$(values token)
  if [ ! -f "$first_upload" ] || [ ! -f "$1" ]; then
    return 1
  fi
  [ -z "$(find "$first_upload" -newer "$(resolved "$1")")" ] && [ "$(stat -Lc %Y "$1")" -le "$(date +%s)" ]
}

# has_proxy_key reports whether k0smotron has written server.key. With spec.ingress, each attempt writes all
# three files. Otherwise the key is the owner's.
has_proxy_key() {
  for upload in ca.crt server.crt server.key; do
    is_fresh_upload "$certs/$upload" || return 1
  done
}

# close_proxy_key corrects the mode of the upload. It is 0644 before k0smotron 2.2, and a file that existed
# keeps its mode.
close_proxy_key() {
  if has_proxy_key; then
    chmod 600 "$certs/server.key"
  fi
}

# redirect_proxy_copy makes server.pem a link into a directory that only the proxy can enter. k0smotron's
# commands follow the link. It only renames a server.pem of the owner.
redirect_proxy_copy() {
  original=$(aside "$certs/server.pem")
  if is_there "$original"; then
    return 1
  fi
  install -d -m 750 -g $PROXY_GROUP "$certs/.5spot" || return 1
  flush "$certs"
  if is_there "$certs/server.pem"; then
    mv "$certs/server.pem" "$original" || return 1
  fi
  ln -s .5spot/server.pem "$certs/server.pem"
}

# shield_proxy_copy closes a directory on the way to server.pem before that file exists, and leaves its path
# in shielded. It changes no directory of the owner. The mount of the pod bypasses /etc/haproxy.
shield_proxy_copy() {
  if ! has_proxy_key; then
    return 0
  elif is_new_directory /etc/haproxy; then
    shielded=/etc/haproxy
    chmod 700 "$root$shielded"
  elif is_new_directory /etc/haproxy/certs; then
    shielded=/etc/haproxy/certs
    install -d -m 750 -g $PROXY_GROUP "$root$shielded"
  else
    redirect_proxy_copy
  fi
}
