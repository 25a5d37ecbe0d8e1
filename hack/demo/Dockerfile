# The apps of `make demo` on kind or on your cluster: nginx, and the web server of BusyBox.
# The build context is test/cluster/src. Any Debian works as the base.
ARG NODE_IMAGE=node:24-slim

FROM ${NODE_IMAGE} AS demo
RUN apt-get update \
  && apt-get install --yes --no-install-recommends nginx busybox \
  && rm -rf /var/lib/apt/lists/* \
  && ln -s /bin/busybox /usr/local/bin/httpd
COPY --chmod=644 nginx.conf /etc/nginx/
USER 101
ENTRYPOINT ["/usr/sbin/nginx"]
CMD ["-e", "stderr", "-g", "daemon off;"]
