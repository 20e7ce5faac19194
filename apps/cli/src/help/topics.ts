import { Help, type Option } from 'commander';
import { centerOptions, endpointsOption, sharedOptions, storeOptions } from '../connection/options.js';

/** Ends the help of each command that connects, instead of the flags themselves. */
export const connectionHint =
  '\nFor --context, --endpoints, --user, --json and TLS: conclave help connection';

const precedence = `After \`conclave login\`, commands use the current context. --endpoints, --center,
CONCLAVE_ENDPOINTS, CONCLAVE_CENTER_URL and CONCLAVE_URL disable all of it.
Without a context, the default address is 127.0.0.1:2379. Only run and lock use
CONCLAVE_URL; while it is set, other commands have no default address.

A session works only for config, locks, elections, jobs, services and tokens.
The other commands connect to the store, and need a password, app token or
certificate.`;

const aliases = `These forms also work. The help lists only those on the right.

  user                   config user, which is audited and needs a config center
  endpoint status        status
  compaction             compact
  config diff --with     config compare --with
  -w, --write-out        --output
  -V, --version          version`;

/** The text of `conclave help connection` or `conclave help aliases`. */
export function helpTopic(name: string): string {
  if (name === 'aliases') return aliases;
  return [
    precedence,
    section('Options for the config center and the store:', [endpointsOption(), ...sharedOptions()]),
    section('Options for the config center:', centerOptions()),
    section('Options for the store:', storeOptions()),
  ].join('\n\n');
}

function section(heading: string, options: readonly Option[]): string {
  const help = new Help();
  const width = Math.max(...options.map(({ flags }) => flags.length));
  const items = options.map((option) =>
    help.formatItem(option.flags, width, help.optionDescription(option), help),
  );
  return [heading, ...items].join('\n');
}
