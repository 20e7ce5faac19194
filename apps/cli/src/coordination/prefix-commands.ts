import { type KeyPrefixes } from '@conclave/center-api';
import { type ConfigSession } from '../config/base/session.js';
import { tableLines } from '../table.js';

export async function listPrefixes(session: ConfigSession): Promise<void> {
  show(session, await session.center.coordination.keyPrefixes());
}

export async function addPrefix(session: ConfigSession, prefix: string): Promise<void> {
  show(session, await session.center.coordination.addKeyPrefix(prefix));
}

export async function removePrefix(session: ConfigSession, prefix: string): Promise<void> {
  show(session, await session.center.coordination.removeKeyPrefix(prefix));
}

function show(session: ConfigSession, prefixes: KeyPrefixes): void {
  const rows = [
    ...prefixes.configured.map((prefix) => [prefix, 'listed']),
    ...prefixes.suggested.map((prefix) => [prefix, 'reported by an instance, not listed']),
  ];
  session.show(prefixes, () => tableLines(['PREFIX', 'STATE'], rows));
}
