# A development container with the build dependencies; see docs/how-to/install.md. Its context is scripts/support.
ARG BASE=docker.io/library/debian:12
FROM ${BASE}
COPY build-packages.txt /tmp/
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive xargs -a /tmp/build-packages.txt apt-get install -y --no-install-recommends \
      curl git sudo \
 && useradd --create-home --shell /bin/bash developer \
 && echo 'developer ALL=(root) NOPASSWD: ALL' >/etc/sudoers.d/developer
USER developer
