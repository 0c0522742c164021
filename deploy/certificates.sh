#!/bin/sh
# Creates TLS certificates for servers, signed by a private CA:
#   deploy/certificates.sh [--group GROUP] DIRECTORY HOST...
# HOST is a server's host in akkakv.servers, an IP address or a name. Append further names with commas: 10.0.0.1,kv1.example.org.
# DIRECTORY receives HOST.pem and HOST.key for each server, and on the first run the CA. Give authority.pem to all servers and clients.
# Everyone can read the certificates. Only you and GROUP can read HOST.key. The default is akkakv-tls if that group exists, as
# akkakv.service describes. Keep authority.key private: it is needed only to sign further certificates.
# To renew a certificate, run the same command again and replace the server's files. Servers reload them automatically.
set -eu
group=
if [ "${1-}" = --group ] && [ $# -ge 2 ]; then
  group=$2
  shift 2
elif getent group akkakv-tls >/dev/null 2>&1; then
  group=akkakv-tls
fi
if [ $# -lt 2 ]; then
  sed -n '2,8s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

umask 022
mkdir -p "$1"
cd "$1"
shift
umask 077

# Files get their permissions here, so that a running server never finds one that it cannot read, and a failure replaces nothing.
new=$(mktemp -d new.XXXXXX)
trap 'rm -rf "$new"' EXIT
quietly() { "$@" 2>"$new/errors" || { cat "$new/errors" >&2; exit 1; }; }

if [ ! -f authority.key ]; then
  quietly openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -sha256 -days 3650 \
    -subj "/CN=AkkaKv authority" -keyout authority.key -out authority.pem
fi
chmod 644 authority.pem

for server; do
  name=${server%%,*}
  names=$(printf '%s\n' "$server" | tr , '\n' | sed -E 's/^([0-9.]+|.*:.*)$/IP:\1/; /^IP:/!s/^/DNS:/' | paste -sd, -)
  quietly openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" -keyout "$new/key" -out "$new/csr"
  printf 'subjectAltName=%s\nextendedKeyUsage=serverAuth,clientAuth\n' "$names" >"$new/ext"
  quietly openssl x509 -req -sha256 -days 365 -in "$new/csr" -CA authority.pem -CAkey authority.key \
    -set_serial "0x$(openssl rand -hex 16)" -extfile "$new/ext" -out "$new/pem"
  chmod 644 "$new/pem"
  if [ -n "$group" ]; then
    chgrp "$group" "$new/key" || { echo "Cannot give $name.key to the group $group. Run this as root, or pass --group ''." >&2; exit 1; }
    chmod 640 "$new/key"
  fi
  mv "$new/key" "$name.key"
  mv "$new/pem" "$name.pem"
  echo "$name.pem and $name.key: $names"
done
[ -n "$group" ] || echo "Only you can read the keys. Under systemd, install each with: install -m 640 -g akkakv-tls HOST.key /etc/akkakv/"
