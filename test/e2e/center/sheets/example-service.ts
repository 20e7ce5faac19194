import { configClass, createClient } from '@conclave/client';
import { fastify } from 'fastify';

/** One instance of an app that serves requests to itself. It runs in its own process, because the SDK counts per process. */
const [endpoint = '', env = '', app = '', instanceId = ''] = process.argv.slice(2);
const requestIntervalMs = 100;

const Settings = configClass<Record<string, unknown>>({
  name: 'Settings',
  namespace: 'main',
  properties: {
    timeoutMs: { path: 'payments.timeoutMs', default: 0 },
    url: { path: 'payments.url', default: '' },
    poolSize: { path: 'db.poolSize', default: 1, restartOnly: true },
    port: { default: 80, env: 'PORT' },
  },
  validate: (value) =>
    typeof value['timeoutMs'] === 'number'
      ? { value }
      : { violations: ['payments.timeoutMs: must be a number'] },
});

const { config } = createClient({
  endpoints: [endpoint],
  config: { app, env, instanceId, cache: false, environment: { PORT: '8080' } },
  onWarning: () => undefined,
});
const settings = await config.ref(Settings);
config.addHealthCheck(() => true);

const server = fastify();
server.get('/products', () => []);
server.post('/pay', (_, reply) =>
  reply.code(String(settings.value['url']).includes('exmaple') ? 502 : 200).send(),
);
const url = await server.listen({ host: '127.0.0.1', port: 0 });
setInterval(() => {
  void fetch(`${url}/pay`, { method: 'POST' }).then((response) => response.text());
  void fetch(`${url}/products`).then((response) => response.text());
}, requestIntervalMs);

process.on('disconnect', () => process.exit(0));
process.send?.('serving');
