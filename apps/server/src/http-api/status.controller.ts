import { Controller, Get, Inject, Res } from '@nestjs/common';
import { type FastifyReply } from 'fastify';
import { type Exposition } from '../metrics/exposition.js';
import { shownCommandLine } from './shown-command-line.js';
import { httpServices, type HttpServices } from './http-services.js';

/** The page at `/`, for users who open the address in a browser. */
const directory = `
  /console/  the console: edit, release and roll back configuration (unless --center=off)
  /api/docs  the config center's HTTP API
  /v3/...    etcd's JSON API, POST only: curl ADDRESS/v3/kv/range -d '{"key":"Zm9v"}'
  /health    health check; /livez and /readyz for probes
  /metrics   for Prometheus
  /version   the etcd version that this member is compatible with

gRPC is served at the same address, for the SDK, etcdctl and every other etcd v3 client.
`;

/** `/`, `/version`, `/metrics` and `/debug/vars`. */
@Controller()
export class StatusController {
  private exposition: Promise<Exposition> | undefined;

  constructor(@Inject(httpServices) private readonly services: HttpServices) {}

  @Get()
  async root(@Res() reply: FastifyReply): Promise<void> {
    const title = `Conclave ${this.services.productVersion}: configuration, locks and leader election.\n`;
    await reply.type('text/plain; charset=utf-8').send(title + directory);
  }

  @Get('version')
  async version(@Res() reply: FastifyReply): Promise<void> {
    const { state, serverVersion } = this.services;
    const versions = {
      etcdserver: serverVersion,
      etcdcluster: state.clusterVersion() ?? 'not_decided',
      storage: state.storageVersion() ?? 'unknown',
    };
    await reply.type('application/json').send(JSON.stringify(versions));
  }

  @Get('metrics')
  async metrics(@Res() reply: FastifyReply): Promise<void> {
    this.exposition ??= import('../metrics/exposition.js').then(
      ({ Exposition }) => new Exposition(this.services.registry),
    );
    const exposition = await this.exposition;
    await reply.type(exposition.contentType).send(await exposition.render());
  }

  /**
   * The same figures as Go's expvar, for this process.
   */
  @Get('debug/vars')
  async variables(@Res() reply: FastifyReply): Promise<void> {
    const { rss, heapTotal, heapUsed, external } = process.memoryUsage();
    const variables = {
      cmdline: shownCommandLine(this.services.commandLine),
      memstats: { rss, heapTotal, heapUsed, external },
    };
    await reply.type('application/json; charset=utf-8').send(JSON.stringify(variables));
  }
}
