# 'make suite-image' prepares the context of this file: a static sunder, and a home directory with the cached servers.
# Build it on Linux, on the cluster's architecture. The CronJob needs a BASE with a shell, such as busybox.
# Targets that need Redis, Java or Python need one that has them.
ARG BASE=scratch
FROM $BASE
COPY sunder /usr/local/bin/sunder
COPY --chown=65532:65532 home /home/sunder
COPY --chown=65532:65532 tmp /tmp
ENV HOME=/home/sunder
WORKDIR /home/sunder
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/sunder"]
