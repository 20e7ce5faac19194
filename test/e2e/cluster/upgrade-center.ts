// The config center's part of the upgrade test.
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { CenterClient } from '@conclave/center-api';
import { expect, onTestFinished } from 'vitest';
import { type MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { releasedSdk } from '../../members/released-program.js';
import { runCommand } from '../server/command.js';

const env = 'prod';
const defaults = { app: 'platform', namespace: 'defaults' };
const billing = { app: 'shop', namespace: 'billing' };

export function centerOf({ url }: MemberProcess): CenterClient {
  return new CenterClient({ url, author: { kind: 'person', name: 'Ann' } });
}

/** Stores catalogue rows, a group release with inheritance, and an unreleased draft. */
export async function fillCenter(center: CenterClient): Promise<void> {
  await center.createEnv({ name: env, isProduction: true });
  await center.createApp({ name: 'platform' });
  await center.createApp({ name: 'shop', description: '商店' });
  await center.createNamespace('platform', { name: 'defaults', format: 'yaml', isPublic: true });
  await center.createNamespace('shop', { name: 'billing', description: 'Invoices' });
  await center.saveDraft({ env, ...defaults }, { content: 'region: eu\n', seen: '0' });
  const content = '# Retries\nretry:\n  max: 3\n';
  await center.saveDraft({ env, ...billing }, { content, extends: ['platform/defaults'], seen: '0' });
  await center.release({ env, documents: [defaults, billing], comment: 'First' });
  await center.editDraft({ env, ...billing }, { set: { 'retry.max': 4 } });
}

/** The catalogue, documents, drafts, release history and activity, as the center reports them. */
export async function readCenter(center: CenterClient): Promise<object> {
  const namespaces = await center.namespaces(env);
  const names = namespaces.map(({ app, namespace }) => ({ env, app, namespace }));
  return {
    envs: await center.envs(),
    apps: await center.apps(),
    namespaces,
    states: await Promise.all(names.map((name) => center.namespace(name))),
    releases: await Promise.all(names.map((name) => center.releases(name))),
    activity: await center.activity(env),
  };
}

/** Runs `conclave config` of the given executable against a member. */
export async function runConfig(program: string, { url }: MemberProcess, ...args: string[]): Promise<void> {
  const environment = { CONCLAVE_CENTER_URL: url, CONCLAVE_AUTHOR: 'Li' };
  const { code, stderr } = await runCommand(process.execPath, [program, 'config', ...args, '--env', env], {
    environment,
  });
  expect(code, stderr).toBe(0);
}

/** Writes documents of the app `shop` to a temporary folder, in the layout that `config import` reads. */
export function importFolder(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-upgrade-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'shop', env), { recursive: true });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder, 'shop', env, name), content);
  return folder;
}

/** Starts a service on the SDK of a release. The result always holds its latest values, by namespace. */
export function subscribeWith(
  commit: string,
  urls: readonly string[],
  namespaces: readonly string[],
): Record<string, unknown> {
  const script = join(repositoryRoot, 'test/dist/e2e/cluster/released-subscriber.js');
  const args = [script, releasedSdk(commit), urls.join(','), ...namespaces];
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill());
  const values = {};
  createInterface(child.stdout).on('line', (line) => Object.assign(values, JSON.parse(line)));
  return values;
}
