#!/bin/sh
# Gives the node a copy of the certificate that certbot has renewed: certbot's own folders are for root only.
# Put your host name in, copy this to /etc/letsencrypt/renewal-hooks/deploy/conclave.sh, make it executable,
# and run it once by hand.
set -eu
from=/etc/letsencrypt/live/chat.example.com
to=/etc/conclave/tls
user=conclave

install -d -o "$user" -m 700 "$to"
for file in fullchain.pem privkey.pem; do
  # Renamed when it is complete: the node reads a changed file within seconds.
  install -o "$user" -m 600 "$from/$file" "$to/$file.new"
  mv "$to/$file.new" "$to/$file"
done
