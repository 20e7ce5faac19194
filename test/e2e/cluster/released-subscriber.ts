// A service on the SDK of an earlier release. It prints each state of its namespaces as one line of JSON.
// It is a separate process because the test runner resolves @conclave packages to their sources.
//   node released-subscriber.js SDK_URL ENDPOINTS NAMESPACE …
import { type createClient } from '@conclave/client';

const [sdkUrl, endpoints, ...namespaces] = process.argv.slice(2);
const sdk = (await import(sdkUrl)) as { readonly createClient: typeof createClient };
const client = sdk.createClient({
  endpoints: endpoints.split(','),
  config: { app: 'shop', env: 'prod', instanceId: 'released', cache: false, environment: {} },
});
for (const namespace of namespaces) {
  client.config.document$(namespace).subscribe(({ values }) => {
    process.stdout.write(`${JSON.stringify({ [namespace]: Object.fromEntries(values) })}\n`);
  });
}
process.stdin.on('end', () => process.exit()).resume();
