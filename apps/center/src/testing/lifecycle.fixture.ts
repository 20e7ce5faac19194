import { type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import {
  type AppliedRelease,
  type CatalogueObject,
  encodeInstance,
  instanceKey,
  publicationRows,
} from '@conclave/config-model';
import { afterEach, beforeEach, expect, vi } from 'vitest';
import { CloneService } from '../editing/lifecycle/clone.service.js';
import { dayMs, DeletionService } from '../editing/lifecycle/deletion.service.js';
import { Purger } from '../editing/lifecycle/purger.js';
import { openTestCenter, person, type TestCenter, userWith } from './test-center.js';

export const root = person('Root');
export const owner = userWith('ann', 'config:admin:*/shop/*', 'config:admin:*/shop2/*');
export const other = userWith('li', 'config:admin:*/pay/*');
export const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
export const limits: NamespaceName = { ...billing, namespace: 'limits' };
export const pay: NamespaceName = { env: 'prod', app: 'pay', namespace: 'main' };
export const shopApp: CatalogueObject = { kind: 'app', app: 'shop' };
export const billingNamespace: CatalogueObject = { kind: 'namespace', app: 'shop', namespace: 'billing' };
export const prodEnv: CatalogueObject = { kind: 'env', env: 'prod' };

export let client: ConclaveClient;
export let center: TestCenter;
export let now: number;
let opened: TestCenter[];
export let defects: unknown[];

/** Starts another center, which the tests use from then on. */
export async function open(index?: string): Promise<void> {
  opened.push(
    await openTestCenter(client, { index, wall: () => now, onDefect: (error) => defects.push(error) }),
  );
  center = opened.at(-1)!;
}

export async function closeAll(): Promise<void> {
  for (const each of opened.splice(0)) await each.close();
}

/** Gives each test a store with two environments, two teams' apps and one release. */
export function useCenter(): void {
  beforeEach(async () => {
    client = fakeConclave().client();
    [now, opened, defects] = [1_800_000_000_000, [], []];
    await open();
    for (const name of ['dev', 'prod']) await center.catalogue.createEnv(root, { name });
    for (const name of ['shop', 'pay']) await center.catalogue.createApp(root, { name });
    for (const { app, namespace } of [billing, limits, pay])
      await center.catalogue.createNamespace(root, app, { name: namespace });
    await release(billing, 'rate: 1\n');
  });

  afterEach(async () => {
    vi.restoreAllMocks();
    await closeAll();
    await client.close();
    expect(defects).toEqual([]);
  });
}

export function advance(ms: number): void {
  now += ms;
}

export const deletions = (): DeletionService => center.app.get(DeletionService);
export const clones = (): CloneService => center.app.get(CloneService);
export const failure = (code: string, message: RegExp): unknown =>
  expect.objectContaining({ code, message: expect.stringMatching(message) as string });
export const names = (list: readonly { name: string }[]): string[] => list.map(({ name }) => name);
export const share = (isPublic: boolean): Promise<unknown> =>
  center.catalogue.changeNamespace(root, billing, { isPublic });
export const states = async (): Promise<string[]> => (await deletions().list(root)).map(({ state }) => state);

export async function save(name: NamespaceName, content: string, bases?: string[]): Promise<void> {
  const { draft } = await center.drafts.read(root, name);
  await center.drafts.save(root, name, { content, extends: bases, seen: draft?.revision ?? '0' });
}

export async function release(name: NamespaceName, content: string, bases?: string[]): Promise<void> {
  await save(name, content, bases);
  await center.releases.release(root, { env: name.env, documents: [name] });
}

/** @returns a function that ends the instance. */
export async function report(
  app: string,
  reads: string,
  state: AppliedRelease['state'] = 'applied',
): Promise<() => Promise<unknown>> {
  const key = instanceKey({ env: 'prod', app, instance: `${app}-1` });
  const namespaces = new Map([[reads, { state, release: 1n, sha256: '' }]]);
  await client.kv.put(key, encodeInstance({ sdk: '0.6.0', labels: {}, address: undefined, namespaces }));
  return () => client.kv.delete(key);
}

export async function after(days: number): Promise<void> {
  now += days * dayMs;
  await Promise.all(opened.map(({ app }) => app.get(Purger).run()));
}

export async function keysWith(part: string): Promise<string[]> {
  const { entries } = await client.kv.range('/conclave/', { prefix: true, keysOnly: true });
  return entries.map(({ key }) => key).filter((key) => key.includes(part));
}

/** Writes an undeclared namespace, as another program would. */
export async function publish(id: NamespaceName): Promise<void> {
  const document = {
    id,
    number: 1n,
    basedOn: 0n,
    format: 'yaml',
    content: 'a: 1\n',
    sha256: '0'.repeat(64),
    extends: [],
  } as const;
  const rows = publicationRows([document], { author: 'job', comment: '', createdAt: now });
  for (const { key, value } of rows) await client.kv.put(key, value);
}
