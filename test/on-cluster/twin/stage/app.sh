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

# httpd runs this file again for a login. Like nginx, it reads the users for each request, and
# writes an access log.
if [ "$SCRIPT_NAME" = /cgi-bin/login ]; then
  if grep -qxF "$QUERY_STRING" /users/list; then status='200 OK'; else status='401 Unauthorized'; fi
  printf '%s - - [%s] "GET /login HTTP/1.1" %s 0 "-" "shop"\n' \
    "$REMOTE_ADDR" "$(date '+%d/%b/%Y:%T %z')" "${status%% *}" >&2
  printf 'HTTP/1.0 %s\r\nContent-Length: 0\r\n\r\n' "$status"
  exit
fi

# The same for the sidecar's request.
if [ -n "$REQUEST_METHOD" ]; then
  if load_config; then status='200 OK'; else status='500 Refused'; fi
  printf 'HTTP/1.0 %s\r\nContent-Length: 0\r\n\r\n' "$status"
  exit
fi

mkdir -p /www/cgi-bin
ln -s /bin/app /www/cgi-bin/reload
ln -s /bin/app /www/cgi-bin/login
load_config || exit 1
trap exit TERM
httpd -f -p 8080 -h /www &
# With WATCHES, the app polls its file. It ignores in silence what it could not start on.
while [ -n "$WATCHES" ]; do
  sleep 1 &
  wait $!
  [ "$(cat /config/value)" = "$value" ] || load_config
done
wait
