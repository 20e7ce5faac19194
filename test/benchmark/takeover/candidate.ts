// A process that reports when it leads, and throws an uncaught error at any message.
const [store, address, name, releaseOnExit] = process.argv.slice(2);

process.on('disconnect', () => process.exit());
process.on('message', () => {
  throw new Error('a planted error');
});

if (store === 'conclave') {
  const { createClient } = await import('@conclave/client');
  await createClient({ endpoints: [address] })
    .elections.election(name, releaseOnExit === 'always' ? { releaseOnExit } : {})
    .campaign();
} else {
  const { Client } = await import('pg');
  const client = new Client({ host: address, port: 5432, user: 'postgres' });
  await client.connect();
  await client.query('SELECT pg_advisory_lock($1)', [name]);
}
process.send?.('leads');
