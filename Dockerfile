# The images of the operator and the sidecar, for those who must build them with a container engine.
# `kubectl reload install` and `make images` need no engine, and do not use this file.
#
#     docker build --target operator --tag fleet-reload-operator .
#     docker build --target sidecar --tag fleet-reload-sidecar .
#
# For another architecture, add --platform. Debian 12's Podman and Buildah also need both platforms by name:
#
#     podman build --platform linux/arm64 --build-arg BUILDPLATFORM=linux/amd64 --build-arg TARGETPLATFORM=linux/arm64 …

# An image with npm, and with Node.js 24 at /usr/local/bin/node.
ARG NODE_IMAGE=node:24-slim
# The base of our images. It needs only the libraries that this Node.js loads.
ARG BASE_IMAGE=${NODE_IMAGE}

# Only this stage runs commands, so a build for another architecture needs no emulator.
FROM --platform=${BUILDPLATFORM} ${NODE_IMAGE} AS build
WORKDIR /src
COPY package.json package-lock.json ./
# Both secrets are optional: an .npmrc that names a mirror, and more CA certificates.
RUN --mount=type=secret,id=npmrc,target=/root/.npmrc --mount=type=secret,id=ca \
  if [ -s /run/secrets/ca ]; then export NODE_EXTRA_CA_CERTS=/run/secrets/ca; fi \
  && npm ci --ignore-scripts
# Without an entry in /etc/passwd, our user would be in the group root.
RUN mkdir /accounts \
  && printf 'root:x:0:0:root:/:/sbin/nologin\nnonroot:x:65532:65532::/tmp:/sbin/nologin\n' >/accounts/passwd \
  && printf 'root:x:0:\nnonroot:x:65532:\n' >/accounts/group
COPY . .
# For another architecture, npm fetches one more binary.
ARG TARGETARCH
RUN --mount=type=secret,id=npmrc,target=/root/.npmrc --mount=type=secret,id=ca \
  if [ -s /run/secrets/ca ]; then export NODE_EXTRA_CA_CERTS=/run/secrets/ca; fi \
  && node hack/images/write-bundles.ts /out ${TARGETARCH}

# Without its own --platform, Buildah 1.28 would give a later stage the image of the first one.
FROM --platform=${TARGETPLATFORM} ${NODE_IMAGE} AS nodejs

FROM --platform=${TARGETPLATFORM} ${BASE_IMAGE} AS runtime
# Mode 711 hides the sidecar's token and memory from other containers of its pod. See SECURITY.md.
COPY --from=nodejs --chmod=711 /usr/local/bin/node /usr/bin/node
COPY --from=build /accounts/ /etc/
ENV NODE_ENV=production

# `make generate` writes the rest of this file from hack/images/programs.ts.

FROM runtime AS operator
COPY --from=build /out/operator/ /
WORKDIR /app
USER 65532
ENV MALLOC_ARENA_MAX=1 MALLOC_MMAP_THRESHOLD_=65536 MALLOC_TRIM_THRESHOLD_=65536
ENTRYPOINT ["/usr/bin/node", "--disable-sigusr1", "--max-semi-space-size=16", "--heap-growing-percent=20", "--external-memory-accounted-in-global-limit", "--max-old-space-size=4096", "/app/operator.mjs"]
CMD []

FROM runtime AS sidecar
COPY --from=build /out/sidecar/ /
WORKDIR /app
USER 65532
ENV MALLOC_ARENA_MAX=1 MALLOC_MMAP_THRESHOLD_=65536 MALLOC_TRIM_THRESHOLD_=65536
ENTRYPOINT ["/usr/bin/node", "--disable-sigusr1", "--max-semi-space-size=1", "--max-old-space-size=32", "--jitless", "--expose-gc", "/app/sidecar.cjs"]
CMD []
