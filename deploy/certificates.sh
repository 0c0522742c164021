#!/bin/sh
# Creates TLS certificates for servers, signed by a private CA:
#   deploy/certificates.sh DIRECTORY HOST...
# HOST is a server's host in akkakv.servers, an IP address or a name. Append further names with commas: 10.0.0.1,kv1.example.org.
# DIRECTORY receives HOST.pem and HOST.key for each server, and on the first run the CA. Give authority.pem to all servers and clients.
# Keep authority.key private: it is needed only to sign further certificates.
# To renew a certificate, run the same command again and replace the server's files. Servers reload them automatically.
set -eu
umask 077
if [ $# -lt 2 ]; then
  sed -n '2,7s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

mkdir -p "$1"
cd "$1"
shift
[ -f authority.key ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -sha256 -days 3650 \
  -subj "/CN=AkkaKv authority" -keyout authority.key -out authority.pem 2>/dev/null

for server; do
  name=${server%%,*}
  names=$(printf '%s\n' "$server" | tr , '\n' | sed -E 's/^([0-9.]+|.*:.*)$/IP:\1/; /^IP:/!s/^/DNS:/' | paste -sd, -)
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" -keyout "$name.key" -out "$name.csr" 2>/dev/null
  printf 'subjectAltName=%s\nextendedKeyUsage=serverAuth,clientAuth\n' "$names" >"$name.ext"
  openssl x509 -req -sha256 -days 365 -in "$name.csr" -CA authority.pem -CAkey authority.key -set_serial "0x$(openssl rand -hex 16)" \
    -extfile "$name.ext" -out "$name.pem" 2>/dev/null
  rm "$name.csr" "$name.ext"
  echo "$name.pem and $name.key: $names"
done
