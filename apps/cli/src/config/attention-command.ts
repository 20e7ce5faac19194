import { type Status } from '@conclave/center-api';
import { objectName } from '@conclave/config-model';
import { tableLines } from '../table.js';
import { counted } from './changes.js';
import { clusterProblemText } from './cluster-problem-text.js';
import { issueCells } from './issue-lines.js';
import { requireEnv } from './known-names.js';
import { tooOldFor } from './older-center.js';
import { type ConfigSession } from './session.js';
import { commandLine } from './words.js';

/** A problem that belongs to no environment. */
interface StoreIssue {
  readonly kind: 'cluster' | 'background-job' | 'webhook' | 'purge';
  readonly severity: 'error' | 'warning';
  readonly message: string;
}

const outages: readonly string[] = ['no-leader', 'corrupt', 'no-space'];

/** `conclave config status`: what needs attention. Only an explicit `--env` narrows it, so a default cannot hide production. */
export async function status(session: ConfigSession, { env }: { readonly env?: string }): Promise<void> {
  const { terminal } = session;
  // This request needs no quorum, so it can explain why the others fail.
  const cluster = await clusterIssues(session);
  const [{ envs, recordsLogins }, others] = await Promise.all([
    readStatus(session, env),
    otherStoreIssues(session),
  ]).catch((error: unknown) => {
    for (const { message } of cluster) terminal.tell(`cluster: ${message}`);
    throw error;
  });
  const store = [...cluster, ...others];
  session.show({ envs, recordsLogins, store }, () => [
    ...envs.flatMap(({ env: name, issues }) =>
      section(
        name,
        issues.map((issue) => issueCells(issue, terminal.wallClock)),
      ),
    ),
    ...section(
      'store',
      store.map(({ severity, kind, message }) => [severity, kind, message]),
    ),
  ]);
  const troubled = envs.find(({ issues }) => issues[0]?.severity === 'error');
  if (troubled === undefined || session.isJson) return;
  const command = commandLine(['config', 'timeline', '--env', troubled.env, '--since', '1h ago']);
  terminal.tell(`to see what changed: ${command}`);
}

async function readStatus(session: ConfigSession, env: string | undefined): Promise<Status> {
  if (env !== undefined) await requireEnv(session, env);
  return session.center.incidents.status(env).catch(tooOldFor('a status'));
}

function section(title: string, [first, ...rows]: readonly (readonly string[])[]): readonly string[] {
  if (first === undefined) return [`${title}: no issues`];
  return [
    `${title}: ${counted(rows.length + 1, 'issue')}`,
    ...tableLines(first, rows).map((line) => `  ${line}`),
  ];
}

async function clusterIssues({ center }: ConfigSession): Promise<readonly StoreIssue[]> {
  const { problems, jobs = [] } = await center.cluster();
  const failing = new Set(jobs.filter(({ state }) => state === 'failing').map(({ name }) => name));
  return [
    ...problems.map((problem): StoreIssue => ({
      kind: 'cluster',
      severity: outages.includes(problem.kind) ? 'error' : 'warning',
      message: clusterProblemText(problem),
    })),
    ...[...failing].map((name): StoreIssue => ({
      kind: 'background-job',
      severity: 'warning',
      message: `${name} is failing`,
    })),
  ];
}

async function otherStoreIssues({ center }: ConfigSession): Promise<readonly StoreIssue[]> {
  const [{ isAdministrator }, deleted] = await Promise.all([center.session(), center.lifecycle.deleted()]);
  const webhooks = isAdministrator ? await center.webhooks.list() : [];
  return [
    ...webhooks
      .filter(({ delivery: { state } }) => state === 'retrying' || state === 'failed')
      .map(({ name, delivery: { state } }): StoreIssue => ({
        kind: 'webhook',
        severity: state === 'failed' ? 'error' : 'warning',
        message: `${name}: ${state}`,
      })),
    ...deleted
      .filter(({ state }) => state === 'suspended')
      .map(({ object }): StoreIssue => ({
        kind: 'purge',
        severity: 'warning',
        message: `${objectName(object)} is deleted but still in use`,
      })),
  ];
}
