import { createHash } from 'node:crypto';
import { currentKey, encodeCurrent } from '@conclave/config-model';

const main = { app: 'shop', namespace: 'main' } as const;
const base = { app: 'platform', namespace: 'common' } as const;
const namespaces = { main, base } as const;

export type Namespace = keyof typeof namespaces;

export function releaseKeyOf(name: Namespace): string {
  return currentKey({ ...namespaces[name], env: 'dev' });
}

/** The row that the config center writes for a release. Each namespace has one value, under its own name. */
export function releaseRow(name: Namespace, release: number, group: readonly Namespace[]): string {
  const content = JSON.stringify({ [name]: release });
  return encodeCurrent({
    release: BigInt(release),
    sha256: createHash('sha256').update(content).digest('hex'),
    format: 'json',
    extends: name === 'main' ? [base] : [],
    group: group.length > 1 ? group.map((each) => namespaces[each]) : [],
    content,
  });
}
