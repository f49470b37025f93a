# A development container; see docs/how-to/install.md. The scripts install the toolchain with the help of pip.
ARG BASE=docker.io/library/debian:12
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ca-certificates curl git python3-pip sudo \
 && useradd --create-home --shell /bin/bash developer \
 && echo 'developer ALL=(root) NOPASSWD: ALL' >/etc/sudoers.d/developer
USER developer
