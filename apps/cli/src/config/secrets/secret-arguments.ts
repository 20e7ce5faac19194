import { type Command, Option } from 'commander';
import {
  addKey,
  addReader,
  keyringStatus,
  listKeys,
  removeReader,
  retireKeys,
  rewrap,
  rotateKey,
  showKey,
} from './key-commands.js';
import { encrypt, purge, reveal } from './secret-commands.js';
import { type ConfigSession } from '../base/session.js';

type Make = <Arguments extends readonly unknown[]>(
  name: string,
  text: string,
  run: (session: ConfigSession, ...words: Arguments) => Promise<number | void>,
  group: Command,
) => Command;

const namespace = ['<namespace>', 'app/namespace'] as const;
const owner = ['<owner>', 'an app for its app keys, or app/namespace for its data keys'] as const;

/** `conclave config secret`, `keys` and `keyring`. */
export function addSecrets(config: Command, make: Make, withEnv: (command: Command) => Command): void {
  const makeInEnv: Make = (...given) => withEnv(make(...given));
  addValues(
    config.command('secret').description('encrypt, reveal and purge values; see also `set --secret`'),
    makeInEnv,
  );
  addKeys(
    config.command('keys').description('show, rotate and retire the keys of apps and namespaces'),
    makeInEnv,
  );
  const keyring = config.command('keyring').description('check and rotate the master keyring');
  make(
    'status',
    "compare this config center's keyring with the master keys that the store needs",
    keyringStatus,
    keyring,
  );
  make(
    'rewrap',
    'wrap all stored keys with a new master key, after checking that every member has it',
    rewrap,
    keyring,
  )
    .option('--to <fingerprint>', 'master key to use (default: the last one in the keyring file)')
    .option('--force', 'continue although a member lacks the key or is unreachable');
}

function addValues(group: Command, make: Make): void {
  make('encrypt', 'encrypt values that the draft or current release has in cleartext', encrypt, group)
    .argument(...namespace)
    .argument('<path...>', 'paths of the values');
  make('reveal', 'print a decrypted secret; this is audited', reveal, group)
    .argument(...namespace)
    .argument('<path>', 'path of the secret')
    .option('--draft', 'read the draft instead of the current release')
    .addOption(new Option('--release <number>', 'read an earlier release').conflicts('draft'));
  make(
    'purge',
    'delete the releases that have cleartext where the current release has a secret',
    purge,
    group,
  )
    .argument(...namespace)
    .option('--dry-run', 'list the releases without deleting them');
}

function addKeys(group: Command, make: Make): void {
  make('show', "print an app's value for CONCLAVE_SECRET_KEY; this is audited", showKey, group).argument(
    '<app>',
    'app name',
  );
  make('list', 'list key IDs and who uses them', listKeys, group).argument(...owner);
  make('rotate', 'add a key; earlier keys keep working', rotateKey, group).argument(...owner);
  make(
    'add',
    'add a deployed app key that the store lacks; reads the key from stdin',
    addKey,
    group,
  ).argument('<app>', 'app name');
  make('retire', 'delete all but the newest key; fails while an earlier one is needed', retireKeys, group)
    .argument(...owner)
    .option('--force', 'retire app keys although running instances use them')
    .option('--purge-releases', 'delete the earlier releases that need the data keys');
  const readers = [
    make(
      'add-reader',
      'give the data keys to an app that reads a shared namespace without extending it',
      addReader,
      group,
    ),
    make(
      'remove-reader',
      "delete an app's copies of the data keys, and rotate the data key",
      removeReader,
      group,
    ),
  ];
  for (const command of readers) command.argument(...namespace).argument('<app>', 'name of the reading app');
}
