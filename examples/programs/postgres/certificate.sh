#!/bin/sh
# certificate.sh: a new certificate and its key as the Secret postgres-tls, as an issuer writes them.
set -e
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
cd "$folder"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -days 30 -subj /CN=postgres 2>/dev/null
kubectl create secret tls postgres-tls -n program-postgres --cert=tls.crt --key=tls.key --dry-run=client -o yaml |
  kubectl apply --server-side -f -
