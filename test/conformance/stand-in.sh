#!/bin/sh
# All that the tests need of httpd, agnhost and pause: a page or the pod's name, and an end on SIGTERM.
trap 'exit 0' TERM INT
case $1 in
  httpd) httpd -f -p 80 -h /usr/local/apache2/htdocs & ;;
  serve-hostname)
    printf %s "$(hostname)" >/tmp/index.html
    httpd -f -p 9376 -h /tmp &
    ;;
  pause) sleep 86400 & ;;
esac
wait
