#!/bin/sh
# The app of the real pods. It serves the config that it has read at /, and its health at /orders.
# IMAGE is built into each image. With BAD=crash the app ends on bad config. With BAD=gate it stays
# Ready, and /orders fails. sham-kubelet.ts plays the same app without a container.

load_config() {
  value=${VALUE:-$(cat /config/value)}
  printf %s "$value" >/dev/termination-log
  case $IMAGE/$value/$BAD in
    bad* | picky*/v0/* | */bad*/crash) return 1 ;;
    */bad*) rm -f /www/orders ;;
    *) echo ok >/www/orders ;;
  esac
  printf %s "$value" >/www/next
  mv /www/next /www/index.html
}

# httpd runs this file again for the sidecar's request.
if [ -n "$REQUEST_METHOD" ]; then
  if load_config; then status='200 OK'; else status='500 Refused'; fi
  printf 'HTTP/1.0 %s\r\nContent-Length: 0\r\n\r\n' "$status"
  exit
fi

mkdir -p /www/cgi-bin
ln -s /bin/app /www/cgi-bin/reload
load_config || exit 1
trap exit TERM
httpd -f -p 8080 -h /www &
wait
