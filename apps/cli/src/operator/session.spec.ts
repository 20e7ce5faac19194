import { expect, it } from 'vitest';
import { ConfigSession } from '../config/base/session.js';
import { type InteractiveTerminal } from '../terminal.js';
import { OperatorSession } from './session.js';

const url = { CONCLAVE_URL: 'conclave://a.example:2379' };

const unusedUrl = 'this command does not use CONCLAVE_URL';
// The missing file ends any other command before it has a client.
const cacert = '/missing/ca.pem';

it.each([
  [url, undefined, unusedUrl],
  [url, 'b.example:2379', cacert],
  [{ ...url, CONCLAVE_ENDPOINTS: 'b.example:2379' }, undefined, cacert],
  [{}, undefined, cacert],
])('a store command with %j and --endpoints %s fails with %s', async (environment, endpoints, message) => {
  const terminal = { environment } as unknown as InteractiveTerminal;
  const flags = { endpoints, cacert } as Parameters<typeof OperatorSession.open>[1];
  await expect(OperatorSession.open(terminal, flags)).rejects.toThrow(message);
});

it.each([
  [url, undefined, unusedUrl],
  [url, 'b.example:2379', cacert],
  [{ ...url, CONCLAVE_CENTER_URL: 'https://b.example:2379' }, undefined, cacert],
  [{}, undefined, cacert],
])('a center command with %j and --endpoints %s fails with %s', async (environment, endpoints, message) => {
  const terminal = { environment } as unknown as InteractiveTerminal;
  const flags = { env: 'dev', endpoints, cacert } as Parameters<typeof ConfigSession.open>[1];
  await expect(ConfigSession.open(terminal, flags)).rejects.toThrow(message);
});
