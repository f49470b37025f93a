# Installs the package that `scripts/package deb` left in dist/. See docs/how-to/containers.md.
#   docker build -t gradmill .
#   docker build -t gradmill:pretrained --target pretrained .

ARG BASE=docker.io/library/debian:12-slim
# The variant `pretrained` copies /usr/local from this image. ONNX Runtime has no build for Python 3.15 yet.
ARG PYTHON=docker.io/library/python:3.14-slim-bookworm

FROM ${PYTHON} AS python

FROM ${BASE} AS programs
# The standalone sysusers keeps apt from installing all of systemd.
RUN --mount=type=bind,source=dist,target=/mnt \
    groupadd --gid 65532 gradmill \
 && useradd --uid 65532 --gid 65532 --no-log-init --home-dir /var/lib/gradmill --shell /usr/sbin/nologin gradmill \
 && install -d -o gradmill -g gradmill /var/lib/gradmill \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates systemd-standalone-sysusers /mnt/gradmill_*.deb \
 && apt-get clean \
 && rm -r /var/lib/apt/lists/*
# The ID is numeric so that Kubernetes can verify runAsNonRoot.
USER 65532:65532
ENV HOME=/var/lib/gradmill
WORKDIR /var/lib/gradmill
EXPOSE 9000 9001 9080
CMD ["gradmill", "--help"]

# Workers and the importer are pure Python. They need the extras `pretrained` and `parquet` and the xlsx reader, but
# neither the compiled extension nor the other dependencies of the Python API.
FROM programs AS pretrained
USER root
# For example, --index-url of a mirror.
ARG PIP_OPTIONS
COPY --from=python /usr/local /usr/local
COPY pyproject.toml /opt/gradmill/
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends libffi8 libseccomp2 tzdata \
 && apt-get clean \
 && rm -r /var/lib/apt/lists/* \
 && ldconfig \
 && cd /opt/gradmill \
 && python3 -m venv venv \
 && python3 -c 'import sys, tomllib; \
      project = tomllib.load(sys.stdin.buffer)["project"]; \
      extras = project["optional-dependencies"]; \
      xlsx = [name for name in project["dependencies"] if name.startswith("python-calamine")]; \
      print(*extras["pretrained"], *extras["parquet"], *xlsx, sep="\n")' \
      <pyproject.toml >requirements.txt \
 && venv/bin/pip install --no-cache-dir $PIP_OPTIONS -r requirements.txt \
 && echo /opt/gradmill/python >"$(echo venv/lib/python3*/site-packages)/gradmill.pth"
COPY python/gradmill /opt/gradmill/python/gradmill
ENV GRADMILL_PYTHON=/opt/gradmill/venv/bin/python
USER 65532:65532

# The last stage is the default.
FROM programs
