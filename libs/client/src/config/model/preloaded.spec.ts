import { expect, it, onTestFinished } from 'vitest';
import { createClient } from '../../client.js';
import { type Preloaded, setPreloaded } from './preloaded.js';

it('creates no client after the preload of an unsupported version, and names the remedy', () => {
  setPreloaded({ app: 'shop', env: 'dev', namespaces: ['shop/env'] } as unknown as Preloaded);
  onTestFinished(() => setPreloaded(undefined));
  expect(() => createClient({ endpoints: ['127.0.0.1:1'], config: { app: 'shop', env: 'dev' } })).toThrow(
    /the preload of this process is too old .*from the same installation as the application$/,
  );
});
