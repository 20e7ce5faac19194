# A member in a container: docker build -f docker/Dockerfile -t conclave .
FROM node:20-bookworm-slim AS build
WORKDIR /opt/conclave
# A dependency of Swagger UI would otherwise report the installation.
ENV SCARF_ANALYTICS=false
COPY . .
RUN npm ci --no-audit --no-fund && npx tsc -b apps/server && node scripts/bundle-member.mjs && npm prune --omit=dev

FROM node:20-bookworm-slim
WORKDIR /opt/conclave
COPY --from=build /opt/conclave/package.json ./
COPY --from=build /opt/conclave/bin bin
COPY --from=build /opt/conclave/node_modules node_modules
COPY --from=build /opt/conclave/libs libs
COPY --from=build /opt/conclave/apps/server apps/server
RUN mkdir /var/lib/conclave && chown node:node /var/lib/conclave
# Data is on a volume: what a container writes elsewhere goes with it.
VOLUME /var/lib/conclave
USER node
EXPOSE 2379 2380
# Drains and hands over leadership.
STOPSIGNAL SIGTERM
# Whether this member lives, by its own flags: a learner does, and so does one that waits for a majority.
HEALTHCHECK --interval=10s --timeout=5s --start-period=15s \
  CMD ["node", "bin/conclave", "healthcheck"]
ENTRYPOINT ["node", "bin/conclave", "server"]
CMD ["--data-dir=/var/lib/conclave", "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://localhost:2379"]
