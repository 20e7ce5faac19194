import { type PrivateLink } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type Command, Option } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';
import { requireEnv } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';
import { sharedHistoryNotice } from './sharing-notice.js';
import { namespaceOf } from '../base/words.js';

interface LinkOptions {
  readonly approve?: string;
  readonly reject?: string;
  readonly makePublic?: boolean;
}

export function linksArguments(command: Command): void {
  command
    .argument('[namespace]', 'the private namespace, as app/namespace')
    .addOption(
      new Option('--approve <app>', 'let this app extend the namespace').conflicts(['reject', 'makePublic']),
    )
    .addOption(
      new Option('--reject <app>', "block this app's releases that extend the namespace").conflicts(
        'makePublic',
      ),
    )
    .option('--make-public', 'let every app view and extend the namespace, in all environments');
}

/** `conclave config links`: lists the links to private namespaces, or decides on one. */
export async function links(
  session: ConfigSession,
  ref: string | undefined,
  { approve, reject, makePublic = false }: LinkOptions,
): Promise<void> {
  const { center, env } = session;
  const app = approve ?? reject;
  const base = ref === undefined ? undefined : namespaceOf(ref, env);
  await requireEnv(session, env);
  if (app === undefined && !makePublic) {
    const all = await center.privateLinks(env);
    const found = all.filter((link) => base === undefined || refText(link.base) === refText(base));
    session.show(found, () => (found.length === 0 ? [`no private links in '${env}'`] : found.map(linkLine)));
  } else if (base === undefined) {
    throw new UsageError('name the private namespace, as app/namespace; nothing was changed');
  } else if (app === undefined) {
    const summary = await center.changeNamespace(base.app, base.namespace, { isPublic: true });
    session.show(summary, () => [`public    ${visible(refText(base))} in all environments`]);
  } else {
    const link = await center.decideLink(base, app, approve === undefined ? 'rejected' : 'approved');
    session.show(link, () => [linkLine(link)]);
  }
  if (makePublic || approve !== undefined) session.terminal.tell(sharedHistoryNotice);
}

function linkLine({ env, base, app, namespaces, decision }: PrivateLink): string {
  const from = namespaces.map((namespace) => refText({ app, namespace })).join(', ') || app;
  return visible(`${(decision ?? 'pending').padEnd(8)}  ${from} → ${refText(base)} in '${env}'`);
}
