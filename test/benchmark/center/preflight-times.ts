import { setTimeout as pause } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import { MemberCluster } from '../../members/member-cluster.js';
import { type Limit } from '../cluster/limit.js';
import { median } from '../rounds.js';
import { inClientProcess } from '../sdk/client-process.js';
import { fleetNamespace } from './fleet.js';

const { env, ...document } = fleetNamespace;
const processes = 2;
const builds = 5;
const warmUps = 3;
const checks = 50;

/** Measures the time from requesting a check to its result, with a fleet that runs several builds. */
export async function measurePreflight(instances: number): Promise<Limit> {
  const cluster = await MemberCluster.create('conclave', 3);
  try {
    await cluster.start();
    const times = await checkTimes(cluster, instances);
    return {
      name: `preflight with ${instances.toLocaleString('en-US')} instances, slowest of ${checks}`,
      unit: 'ms',
      value: Math.max(...times),
      atMost: 500,
      note: `median ${median(times.sort((a, b) => a - b)).toFixed(0)} ms; ${builds} builds; three members`,
    };
  } finally {
    await cluster.remove();
  }
}

async function checkTimes(cluster: MemberCluster, instances: number): Promise<number[]> {
  const center = new CenterClient({ url: cluster.urls[0] ?? '', author: { kind: 'person', name: 'Ann' } });
  const request = { env, documents: [document] };
  await center.createEnv({ name: env });
  await center.createApp({ name: document.app });
  await center.createNamespace(document.app, { name: document.namespace });
  await center.editDraft(fleetNamespace, { set: { sentAt: 1 } });
  await center.release(request);
  const size = instances / processes;
  const fleets = Array.from({ length: processes }, (_, at) => {
    const task = { kind: 'fleet', first: at * size, size, warmUps: 0, releases: 1, builds } as const;
    return inClientProcess({ library: 'conclave', address: cluster.addresses, task });
  });
  while ((await center.progress(fleetNamespace)).applied < instances) await pause(500);
  const results: { readonly ms: number; readonly isRight: boolean }[] = [];
  for (let round = 1; round <= warmUps + checks; round += 1) {
    const isValid = round % 2 === 0;
    await center.editDraft(fleetNamespace, { set: { sentAt: isValid ? round : 'never' } });
    const start = performance.now();
    const { preflight } = await center.release({ ...request, dryRun: true });
    results.push({
      ms: performance.now() - start,
      isRight: preflight?.state === (isValid ? 'passed' : 'rejected'),
    });
  }
  // The fleet ends with the next release.
  await center.editDraft(fleetNamespace, { set: { sentAt: Date.now() } });
  await center.release(request);
  await Promise.all(fleets);
  if (results.some(({ isRight }) => !isRight)) throw new Error('a check had the wrong result');
  return results.slice(warmUps).map(({ ms }) => ms);
}
