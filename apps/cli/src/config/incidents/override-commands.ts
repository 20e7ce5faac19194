import { type RestoreOverride } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { tableLines } from '../../table.js';
import { pathName, valueCell } from '../base/changes.js';
import { showDraft } from '../editing/edit-commands.js';
import { requireApp } from '../base/known-names.js';
import { warnOfRequests } from '../base/open-requests.js';
import { type ConfigSession } from '../base/session.js';
import { exactTime } from '../base/times.js';
import { commandLine, namespaceOf } from '../base/words.js';

/** `conclave config override list`. */
export async function listOverrides(session: ConfigSession, app: string): Promise<void> {
  const overrides = await readOverrides(session, app);
  const rows = overrides.map(({ namespace, path, value, inherited, restoredTo, isRedundant }) => [
    refText({ app, namespace }),
    pathName(path),
    value === undefined ? '(secret)' : valueCell(value),
    inherited === undefined ? '-' : valueCell(inherited),
    exactTime(restoredTo, session.terminal.wallClock),
    isRedundant ? 'changes nothing' : 'can change the value',
  ]);
  session.show(overrides, () =>
    rows.length === 0
      ? [`${app} has no restore overrides in '${session.env}'`]
      : tableLines(['NAMESPACE', 'KEY', 'VALUE', 'BASE VALUE', 'RESTORED TO', 'REMOVAL'], rows),
  );
}

/** `conclave config override remove`: edits the draft, so the removal passes the same checks as any release. */
export async function removeOverrides(
  session: ConfigSession,
  ref: string,
  paths: readonly string[],
): Promise<void> {
  const { center, env, terminal } = session;
  const name = namespaceOf(ref, env);
  const selected = (await readOverrides(session, name.app)).filter(
    ({ namespace, path }) => namespace === name.namespace && (paths.length === 0 || paths.includes(path)),
  );
  const remove = selected.map(({ path }) => path);
  const unknown = paths.find((path) => !remove.includes(path));
  if (unknown !== undefined || remove.length === 0) {
    throw new UsageError(
      `${ref} has no restore override${unknown === undefined ? '' : ` at '${unknown}'`} in '${env}'; ` +
        'nothing was changed; see `conclave config override list`',
    );
  }
  await warnOfRequests(session, [name]);
  showDraft(session, ref, await center.editDraft(name, { remove }));
  for (const { path } of selected.filter(({ isRedundant }) => !isRedundant))
    terminal.tell(
      `warning: the release can change ${pathName(path)}; check it with \`conclave config diff\``,
    );
  terminal.tell(`to publish the draft, run: ${commandLine(['config', 'release', ref, '--env', env])}`);
}

async function readOverrides(session: ConfigSession, app: string): Promise<readonly RestoreOverride[]> {
  const { center, env } = session;
  const overrides = await center.incidents.overrides({ env, app });
  if (overrides.length === 0) await requireApp(session, app);
  return overrides;
}
