// A Fastify server with one route. With an endpoint as its argument, it also reads its configuration from there.
import Fastify from 'fastify';

const endpoint = process.argv.at(2);
if (endpoint !== undefined) {
  const { createClient } = await import('@conclave/client');
  const client = createClient({ endpoints: [endpoint], config: { app: 'shop', cache: false } });
  await client.ready();
  client.config.document$('main').subscribe();
}
const app = Fastify();
app.get('/orders/:id', (_, reply) => void reply.send({ hello: 'world' }));
process.on('disconnect', () => process.exit());
process.send?.(await app.listen({ host: '127.0.0.1', port: 0 }));
