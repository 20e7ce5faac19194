import { expect, it } from 'vitest';
import { type InteractiveTerminal } from '../terminal.js';
import { OperatorSession } from './session.js';

const url = { CONCLAVE_URL: 'conclave://a.example:2379' };

it.each([
  [url, undefined, 1],
  [url, 'b.example:2379', 0],
  [{ ...url, CONCLAVE_ENDPOINTS: 'b.example:2379' }, undefined, 0],
  [{}, undefined, 0],
])('with %j and --endpoints %s, warns %i times of an ignored URL', async (environment, endpoints, count) => {
  const lines: string[] = [];
  const terminal = {
    environment,
    tell: (line: string) => lines.push(line),
  } as unknown as InteractiveTerminal;
  // The missing file ends the command before it has a client.
  const flags = { endpoints, cacert: '/missing/ca.pem' } as Parameters<typeof OperatorSession.open>[1];
  await expect(OperatorSession.open(terminal, flags)).rejects.toThrow('/missing/ca.pem');
  expect(lines.filter((line) => line.includes('ignores CONCLAVE_URL'))).toHaveLength(count);
});
