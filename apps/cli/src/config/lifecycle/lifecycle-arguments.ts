import { restorableDays } from '@conclave/center-api';
import { type CatalogueObject, documentFormats } from '@conclave/config-model';
import { type Command, Option } from 'commander';
import {
  clone,
  create,
  edit,
  listApps,
  listDeleted,
  listEnvs,
  listNamespaces,
  purge,
  remove,
  restore,
} from './lifecycle-commands.js';
import { type ConfigSession } from '../base/session.js';

type Make = <Arguments extends readonly unknown[]>(
  name: string,
  text: string,
  run: (session: ConfigSession, ...words: Arguments) => Promise<number | void>,
  group: Command,
) => Command;
type Kind = CatalogueObject['kind'];

const kinds = {
  env: { noun: 'an environment', plural: 'environments', nameHelp: 'environment name' },
  app: { noun: 'an app', plural: 'apps', nameHelp: 'app name' },
  namespace: { noun: 'a namespace', plural: 'namespaces', nameHelp: 'app/namespace' },
} as const;

/** `conclave config env`, `app`, `namespace` and `deleted`. */
export function addLifecycle(config: Command, make: Make, withEnv: (command: Command) => Command): void {
  for (const kind of ['env', 'app', 'namespace'] as const) {
    const { plural } = kinds[kind];
    const group = config
      .command(kind)
      .description(`list, create, edit, clone, delete, restore and purge ${plural}`);
    if (kind === 'namespace') {
      withEnv(
        make('list', 'list namespaces with their state in one environment', listNamespaces, group),
      ).argument('[app]', 'list only the namespaces of this app');
    } else make('list', `list ${plural}`, kind === 'env' ? listEnvs : listApps, group);
    addChanges(kind, group, make);
  }
  make(
    'deleted',
    'list deleted environments, apps and namespaces with their purge dates',
    listDeleted,
    config,
  );
}

function addChanges(kind: Kind, group: Command, make: Make): void {
  const { noun, nameHelp } = kinds[kind];
  const where = kind === 'env' ? '' : ' in all environments';
  const creating = make('create', `create ${noun}`, create(kind), group);
  const editing = make('edit', `change the settings of ${noun}`, edit(kind), group);
  const cloning = make(
    'clone',
    `copy the released values of ${noun} into drafts of a new one`,
    clone(kind),
    group,
  );
  const deleting = make(
    'delete',
    `delete ${noun}${where}; you can restore it for ${restorableDays} days`,
    remove(kind),
    group,
  );
  const restoring = make('restore', `undo the deletion of ${noun}`, restore(kind), group);
  const purging = make(
    'purge',
    `permanently remove ${noun} that is deleted, and free its name`,
    purge(kind),
    group,
  );
  for (const command of [creating, editing, cloning, deleting, restoring, purging])
    command.argument('<name>', nameHelp);
  cloning.argument('<new-name>', `${nameHelp} of the clone`);
  for (const command of [creating, editing, cloning]) {
    command.option('--description <text>', 'purpose and owner; an empty string removes it');
    if (kind === 'env')
      command.option(
        '--production',
        'mark it as production, where a release waits for its verdict and is rolled back on failure',
      );
  }
  if (kind === 'env') {
    cloning.option('--secrets', 'also copy secrets; needs the role revealer in the source environment');
    for (const command of [creating, cloning])
      command.option('--no-production', 'do not mark it, although its name is prod or production');
    editing
      .option('--no-production', 'remove the production mark')
      .option(
        '--enforce-preflight',
        'also block a release if instances do not respond, and a rejected undo or emergency restore',
      )
      .option('--no-enforce-preflight', 'block only changes that a running instance rejects')
      .option(
        '--rollback-on-failure',
        'roll back every release that breaks healthy instances (default in production)',
      )
      .option('--no-rollback-on-failure', 'roll back only the releases that request it')
      .option(
        '--pause-on-worse-requests',
        'pause a rollout for more 4xx or 503 responses, failed calls, overdue requests or latency (default)',
      )
      .option('--no-pause-on-worse-requests', 'only warn of those; server errors still abort a rollout')
      .option('--position <number>', 'place in the list of environments, from 1');
  }
  if (kind !== 'namespace') return;
  creating.addOption(
    new Option('--format <format>', 'document format; defaults to yaml').choices([...documentFormats]),
  );
  for (const command of [creating, editing])
    command.option('--public', 'let other apps view and extend it, in all environments');
  editing.option('--no-public', 'reject new links from other apps');
}
