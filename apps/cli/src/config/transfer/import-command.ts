import { basename, resolve } from 'node:path';
import {
  type ImportPlan,
  type Layout,
  layouts,
  noDocuments,
  outcomeOf,
  planImport,
  type PlannedDocument,
  readSource,
  type RejectedDocument,
  rejectionError,
  writeImport,
} from '@conclave/center-api/archive';
import { isImportableName, refText } from '@conclave/config-model';
import { type Command, Option } from 'commander';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { reportFailure } from '../../failure-report.js';
import { tableLines } from '../../table.js';
import { counted } from '../base/changes.js';
import { exitCodeOf } from '../base/failures.js';
import { checkSecretFlags } from '../editing/secret-choice.js';
import { driftCounts, driftNotices, exitCodeOfDrift, releaseStates } from './import-drift.js';
import { openSource } from './import-source.js';
import { warnOfRequests } from '../base/open-requests.js';
import { progressLines } from './progress.js';
import { noteProductionMark } from '../base/production-notice.js';
import { type ConfigSession } from '../base/session.js';

interface ImportFlags {
  readonly dryRun?: boolean;
  readonly failOnDrift?: boolean;
  readonly create?: boolean;
  readonly cleartext?: boolean;
  readonly overwrite?: boolean;
  readonly keepGoing?: boolean;
  readonly app?: string;
  readonly namespace?: string;
  /** True when the flag has no names. */
  readonly secret?: readonly string[] | true;
  readonly expand?: boolean;
  readonly expandAll?: boolean;
  readonly layout?: Layout;
  readonly encoding?: string;
  readonly forceEncoding?: boolean;
}

export function importArguments(command: Command): void {
  command
    .argument('<source>', 'a folder, a zip archive or a single file such as billing.yaml or .env')
    .option('--dry-run', 'print the plan, compare the files with the current releases, and change nothing')
    .addOption(
      new Option(
        '--fail-on-drift',
        'exit with 6 if a file differs from the current release; implies --dry-run',
      ).implies({ dryRun: true }),
    )
    .option('--create', 'create missing environments, apps and namespaces')
    .option(
      '--secret [name...]',
      'encrypt the new values that look like secrets, or these variables of a .env file',
    )
    .option(
      '--cleartext',
      'store new values that look like secrets unencrypted, instead of rejecting their file',
    )
    .option('--overwrite', 'replace drafts that have changes by other authors')
    .option('--keep-going', 'import the valid documents of a folder even if others are rejected')
    .option('--app <app>', 'app of a single file, or of the files at the top of a folder')
    .option('--namespace <name>', 'namespace of a .env file (default: env, or billing for billing.env)')
    .option('--expand', 'replace ${NAME} in a .env file with its value from that file, never from the shell')
    .option('--no-expand', 'keep ${NAME} and $NAME in a .env file as text')
    .option('--expand-all', 'like --expand, and also replace $NAME if the file sets that name')
    .option('--encoding <name>', 'encoding of the files, such as gbk or windows-1252 (default: UTF-8)')
    .option('--force-encoding', 'also apply --encoding to files that are valid UTF-8')
    .addOption(new Option('--layout <layout>', 'layout of the source; detected by default').choices(layouts));
}

/** `conclave config import`: reads everything, plans, and then saves drafts. Nothing is released. */
export async function importFiles(
  session: ConfigSession,
  source: string,
  flags: ImportFlags,
): Promise<number> {
  const { center, terminal } = session;
  const { plan, isArchive } = await readAndPlan(session, source, flags);
  if (plan.documents.length + plan.rejected.length === 0) throw new UsageError(noDocuments);
  if (plan.rejected.length > 0 && (plan.documents.length === 0 || !(isArchive || flags.keepGoing === true))) {
    const alternative = plan.documents.length === 0 ? '' : ', or add --keep-going to import the rest';
    const remedy = plan.rejected.every(({ code }) => code === 'forbidden')
      ? 'get the permissions for'
      : 'fix';
    const lines = [
      ...plan.rejected.map(({ file, reason }) => `rejected ${file}: ${reason}`),
      `nothing was imported; ${remedy} ${counted(plan.rejected.length, 'rejected file')}${alternative}`,
    ];
    return reportFailure(terminal, session.isJson, { lines, exitCode: exitCodeOfRejections(plan.rejected) });
  }
  const { dryRun = false } = flags;
  await warnOfRequests(
    session,
    plan.documents.filter(({ outcome }) => outcome !== 'same'),
  );
  const result = dryRun
    ? plan
    : await writeImport(center, plan, progressLines(terminal, 'saved'), (env) =>
        noteProductionMark(session, env),
      );
  report(session, result, dryRun);
  const exitCode = exitCodeOfRejections(result.rejected);
  return exitCode === exitCodes.done && flags.failOnDrift === true
    ? exitCodeOfDrift(result.documents)
    : exitCode;
}

function report(session: ConfigSession, result: ImportPlan, dryRun: boolean): void {
  const { terminal } = session;
  for (const line of result.documents.flatMap(noticeLines)) terminal.tell(line);
  for (const { file, reason } of result.rejected) terminal.tell(`rejected ${file}: ${reason}`);
  const drafted = result.documents.filter(({ outcome }) => outcome !== 'same');
  const listed = result.documents.filter(
    ({ outcome, release }) => outcome !== 'same' || (release?.state ?? 'same') !== 'same',
  );
  session.show(listed.map(outcomeOf), () => outcomeLines(result, drafted.length, dryRun));
  // Without this notice, the next `release` would report that nothing changed.
  const others = new Set(drafted.map(({ env }) => env).filter((env) => env !== session.env));
  if (others.size > 0)
    terminal.tell(`some drafts are in other environments; select each with --env: ${[...others].join(', ')}`);
}

function noticeLines(document: PlannedDocument): readonly string[] {
  return [...document.notices, ...driftNotices(document)].map(
    (notice) => `note: ${document.file}: ${notice}`,
  );
}

async function readAndPlan(
  { center, env, isDefaultEnv, terminal }: ConfigSession,
  source: string,
  flags: ImportFlags,
): Promise<{ readonly plan: ImportPlan; readonly isArchive: boolean }> {
  checkFlags(flags);
  const { app, namespace, layout, encoding, forceEncoding, create, secret, cleartext } = flags;
  const [storedEnvs, apps] = await Promise.all([center.envs(), center.apps()]);
  const envs = [env, ...storedEnvs.map(({ name }) => name)];
  const local = await openSource(
    source,
    { envs, apps: apps.map(({ name }) => name) },
    { app, encoding, forceEncoding },
  );
  const isArchive = local.kind === 'archive';
  const read = await readSource(center, local.files, {
    ...(isArchive ? { envs } : { onlyEnv: true }),
    name: basename(resolve(source)),
    env,
    isDefaultEnv,
    app,
    namespace,
    secrets: secret === true ? [] : secret?.flatMap((names) => names.split(',')),
    expand: flags.expand,
    expandAll: flags.expandAll,
    layout,
    encoding,
    forceEncoding,
    isSingleFile: local.kind === 'file',
    onProgress: progressLines(terminal, 'read'),
  });
  for (const notice of read.notices) terminal.tell(`note: ${notice}`);
  for (const { file, reason } of [...local.skipped, ...read.skipped])
    terminal.tell(`skipped ${file}: ${reason}`);
  const onProgress = progressLines(terminal, 'checked');
  const { documents, rejected } = await planImport(center, read.documents, {
    env,
    create,
    cleartext,
    encryptLikely: secret === true,
    overwrite: flags.overwrite,
    compareReleases: flags.dryRun,
    isReadOnly: flags.failOnDrift,
    onProgress,
  });
  return { plan: { documents, rejected: [...local.rejected, ...read.rejected, ...rejected] }, isArchive };
}

function checkFlags(flags: ImportFlags): void {
  const { app, namespace, encoding, forceEncoding, expand, expandAll, secret, cleartext = false } = flags;
  if (secret === true) checkSecretFlags({ secret, cleartext });
  if (expand === false && expandAll === true)
    throw new UsageError('--no-expand cannot be combined with --expand-all; remove one of them');
  for (const [flag, name] of Object.entries({ app, namespace })) {
    if (name !== undefined && !isImportableName(name))
      throw new UsageError(`--${flag} must have 1 to 255 bytes, and be neither '.' nor '..'`);
  }
  if (forceEncoding === true && encoding === undefined)
    throw new UsageError('--force-encoding requires --encoding, such as --encoding gbk');
}

function exitCodeOfRejections(rejected: readonly RejectedDocument[]): number {
  if (rejected.length === 0) return exitCodes.done;
  const codes = rejected.map((document) => exitCodeOf(rejectionError(document)));
  if (codes.includes(exitCodes.failed)) return exitCodes.failed;
  return codes.every((code) => code === exitCodes.conflict) ? exitCodes.conflict : exitCodes.usage;
}

function outcomeLines(
  { documents, rejected }: ImportPlan,
  drafted: number,
  dryRun: boolean,
): readonly string[] {
  const rows = documents.map((each) => [
    each.env,
    refText(each),
    each.outcome === 'same' ? 'unchanged' : each.outcome,
    ...(each.release === undefined ? [] : [releaseStates[each.release.state]]),
  ]);
  const counts = [
    `${counted(drafted, 'document')} ${dryRun ? 'would be drafted' : 'drafted'}`,
    ...(documents.length > drafted ? [`${documents.length - drafted} unchanged`] : []),
    ...(rejected.length > 0 ? [`${rejected.length} rejected`] : []),
    ...driftCounts(documents),
  ];
  const next = dryRun || drafted === 0 ? '' : '; publish drafts with `conclave config release`';
  return [
    ...(rows.length === 0
      ? []
      : tableLines(['env', 'namespace', 'result', ...(dryRun ? ['release'] : [])], rows)),
    counts.join(', ') + next,
  ];
}
