# A machine for all `make` targets. The workflows use it, too. It is not the base of our images.
FROM node:24-bookworm
COPY --from=golang:1.25-bookworm /usr/local/go /usr/local/go
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
ENV PATH=$PATH:/usr/local/go/bin
# For `make suite NAME=partners`. The other targets install their own packages.
RUN apt-get update \
 && apt-get install -y --no-install-recommends default-jdk-headless maven python3-venv
# The checkout belongs to a user of the host.
RUN git config --system safe.directory '*'
# The test cluster keeps its containers here, and overlayfs cannot lie on overlayfs.
VOLUME /root/.local/state
