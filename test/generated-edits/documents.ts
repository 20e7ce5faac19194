import { parse } from 'yaml';
import { type Draw } from './draw.js';

export interface Server {
  readonly type: string;
  readonly host: string;
  readonly pool: number;
  readonly password?: string;
}

export const bases = ['shop/vault', 'shop/regions', 'shop/zones'] as const;

/** A host keeps its first two characters when it is renamed, so they identify the owner of a password. */
export function passwordOf(host: string): string {
  return `password-of-${host.slice(0, 2)}`;
}

function servers(draw: Draw): string {
  const hosts = draw.pick(['h1'], ['h1', 'h2'], ['h2', 'h1'], ['h1', 'h2', 'h3'], ['h3', 'h1', 'h2']);
  const items = hosts.map(
    (host) =>
      `  - type: postgres\n    host: ${host}\n    pool: ${draw.pick(5, 5, 10)}\n    password: ${passwordOf(host)}\n`,
  );
  return `servers:\n${items.join('')}`;
}

/** The alternatives for each part of a YAML text, in the order of the text. */
const sections = {
  log: (draw) => `log: ${draw.pick('info', 'debug', 'warn')}\n`,
  defaults: (draw) =>
    `defaults: &defaults\n  timeout: ${draw.pick(1, 10, 20)}\n${draw.pick('', '  retries: 3\n')}`,
  hosts: (draw) =>
    `primary: &primary\n  host: good\n  port: 5432\nstandby: &standby\n  host: bad\n  port: ${draw.pick(5432, 6432)}\n`,
  database: (draw) =>
    draw.pick(
      'database: *primary\n',
      'database: *standby\n',
      'database:\n  <<: *standby\n',
      'database:\n  <<: *primary\n  port: 7000\n',
      'database: { <<: *standby, pool: 4 }\n',
      'database:\n  host: good\n',
    ),
  api: (draw) =>
    `api:\n${draw.pick('  <<: *defaults\n', '  <<: *defaults\n  timeout: 7\n', '  timeout: 10\n')}`,
  worker: (draw) => draw.pick('', '', 'worker: *defaults\n', 'worker:\n  <<: *defaults\n'),
  cache: (draw) => draw.pick('', 'cache: false\n', 'cache:\n  ttl: 5\n  size: 10\n', 'cache:\n  ttl: 9\n'),
  logger: (draw) =>
    draw.pick('', 'logger: info\n', 'logger: warn\n') + draw.pick('', 'logger.db: on\n', 'logger.db: sql\n'),
  servers: (draw) => (draw.chance(40) ? servers(draw) : ''),
} satisfies Readonly<Record<string, (draw: Draw) => string>>;

type Section = keyof typeof sections;
const names = Object.keys(sections) as readonly Section[];

/** A document as its author thinks of it. Successive versions differ in a few parts. */
export interface Outline {
  readonly parts: Readonly<Record<Section, string>>;
  readonly format: 'yaml' | 'json';
  readonly bases: readonly string[];
}

export function newOutline(draw: Draw): Outline {
  const parts = Object.fromEntries(names.map((name) => [name, sections[name](draw)])) as Outline['parts'];
  return { parts, format: draw.chance(90) ? 'yaml' : 'json', bases: bases.filter(() => draw.chance(45)) };
}

export function changedOutline(outline: Outline, draw: Draw): Outline {
  const parts = { ...outline.parts };
  for (let count = draw.pick(1, 2, 3); count > 0; count -= 1) {
    const name = draw.pick(...names, 'database', 'defaults', 'cache');
    parts[name] = sections[name](draw);
  }
  const toggled = draw.chance(25) ? draw.pick(...bases) : undefined;
  return {
    parts,
    format: draw.chance(15) ? draw.pick('yaml', 'json') : outline.format,
    bases: bases.filter((base) => outline.bases.includes(base) !== (base === toggled)),
  };
}

export function textOf({ parts, format }: Outline): string {
  const text = names.map((name) => parts[name]).join('');
  return padded(format, format === 'yaml' ? text : JSON.stringify(parse(text, { merge: true })));
}

/** The center caches the parsed form only of long texts. Without that, parsing is a third of a seed's cost. */
export function padded(format: string, text: string): string {
  return format === 'yaml' ? `#${'-'.repeat(1_024)}\n${text}` : text + ' '.repeat(1_024);
}

export function secretPathsOf({ parts }: Outline): readonly string[] {
  return [...parts.servers.matchAll(/password:/g)].map((_, at) => `servers.${at}.password`);
}
