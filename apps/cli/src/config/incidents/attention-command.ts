import { clusterIssues, type Status } from '@conclave/center-api';
import { tableLines } from '../../table.js';
import { counted } from '../base/changes.js';
import { issueCells, storeIssueText } from './issue-lines.js';
import { requireEnv } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';
import { commandLine } from '../base/words.js';

/** `conclave config status`: what needs attention. Only an explicit `--env` narrows it, so a default cannot hide production. */
export async function status(session: ConfigSession, { env }: { readonly env?: string }): Promise<void> {
  const { terminal } = session;
  // This request needs no quorum, so it can explain why the others fail.
  const cluster = clusterIssues(await session.center.cluster());
  const {
    envs,
    recordsLogins,
    store: others = [],
  } = await readStatus(session, env).catch((error: unknown) => {
    for (const issue of cluster) terminal.tell(`cluster: ${storeIssueText(issue)}`);
    throw error;
  });
  const store = [...cluster, ...others].map((issue) => ({ ...issue, message: storeIssueText(issue) }));
  session.show({ envs, recordsLogins, store }, () => [
    ...envs.flatMap(({ env: name, issues, notices = [] }) =>
      section(
        name,
        issues.length,
        [...issues, ...notices].map((issue) => issueCells(issue, terminal.wallClock)),
      ),
    ),
    ...section(
      'store',
      store.length,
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
  return session.center.incidents.status(env);
}

function section(
  title: string,
  count: number,
  [first, ...rows]: readonly (readonly string[])[],
): readonly string[] {
  return [
    `${title}: ${count === 0 ? 'no issues' : counted(count, 'issue')}`,
    ...(first === undefined ? [] : tableLines(first, rows)).map((line) => `  ${line}`),
  ];
}
