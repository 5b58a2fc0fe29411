#!/bin/sh
# Creates a CA, a certificate for the three nodes and the seal key, unless they already exist.
set -e
cd "$(dirname "$0")"
umask 077
mkdir -p secrets
cd secrets
[ -e unseal.key ] || openssl rand -out unseal.key 32
if [ ! -e node.pem ]; then
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 -subj '/CN=Coffer on Compose' \
    -addext 'keyUsage=critical,keyCertSign,cRLSign' -keyout ca.key -out ca.pem
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj '/CN=coffer' -keyout node.key -out node.csr
  echo 'subjectAltName=DNS:node-1,DNS:node-2,DNS:node-3,DNS:localhost,IP:127.0.0.1' >node.ext
  openssl x509 -req -in node.csr -CA ca.pem -CAkey ca.key -CAcreateserial -days 825 -extfile node.ext -out node.pem
  rm node.csr node.ext
fi
# The nodes run as another user. The permissions of this directory keep other users out.
chmod 644 ca.pem node.pem node.key unseal.key
