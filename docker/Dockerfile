# One member with its console and CLI: docker build -f docker/Dockerfile -t conclave .
FROM node:26-bookworm-slim AS build
WORKDIR /usr/src/conclave
# A dependency of Swagger UI would otherwise report the installation.
ENV SCARF_ANALYTICS=false
COPY . .
# The `prepare` script builds the packages.
RUN npm ci --no-audit --no-fund
RUN npm install --global --prefix /opt/conclave --ignore-scripts --no-audit --no-fund ./dist/packages/conclave-server-*.tgz
# npm ignores a failed download of an optional dependency, but the image needs both native libraries.
RUN cd /opt/conclave/lib/node_modules/@conclave/server && node -e "require('libsql'); require('@lmdb/lmdb-linux-' + process.arch)"

FROM node:26-bookworm-slim
WORKDIR /opt/conclave
COPY --from=build /opt/conclave /opt/conclave
ENV PATH=/opt/conclave/bin:$PATH
# Unlike CMD, this default survives custom arguments. Flags, variables and configuration files override it.
ENV CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION=1h
# A new named volume inherits the owner and mode of its mount point.
RUN install -d -o node -g node -m 700 /var/lib/conclave /var/backups/conclave
VOLUME /var/lib/conclave
USER node
EXPOSE 2379 2380
# Transfers leadership and finishes in-flight requests.
STOPSIGNAL SIGTERM
# A liveness check that reads the member's own flags. It also passes on a learner and without quorum.
HEALTHCHECK --interval=10s --timeout=5s --start-period=15s \
  CMD ["node", "bin/conclave", "healthcheck"]
ENTRYPOINT ["node", "bin/conclave", "server"]
CMD ["--data-dir=/var/lib/conclave", "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://localhost:2379"]
