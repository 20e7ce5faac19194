import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { dockerFolder, imageCommand } from './dockerfile.js';
import { type Container } from './local-containers.js';

interface Service {
  readonly hostname?: string;
  readonly entrypoint?: readonly string[];
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
  readonly volumes: readonly string[];
  readonly profiles?: readonly string[];
}

export const { services } = parse(readFileSync(join(dockerFolder, 'compose.yaml'), 'utf8'), {
  merge: true,
}) as {
  readonly services: Readonly<Record<string, Service>>;
};
export const members = Object.keys(services).filter((name) => services[name]!.profiles === undefined);
export const restores = Object.keys(services).filter((name) => services[name]!.profiles?.includes('restore'));

/** @param variables those of the shell that runs Compose. */
export function containerOf(name: string, variables: Readonly<Record<string, string>> = {}): Container {
  const { entrypoint = imageCommand('ENTRYPOINT'), command, environment = {}, volumes } = services[name]!;
  const expand = (word: string): string =>
    word.replace(
      /\$\{(\w+):-(\w*)\}/,
      (_, variable: string, fallback: string) => variables[variable] ?? fallback,
    );
  // A published port leads to the member's own.
  const local = (word: string): string => word.replace(/localhost:\d+/, 'localhost:2379');
  return {
    host: name,
    command: [...entrypoint, ...command].map(expand).map(local),
    env: {
      ...Object.fromEntries(Object.entries(environment).map(([key, value]) => [key, expand(value)])),
      CONCLAVE_RESTORE_GRACE: '0s',
      CONCLAVE_BACKUP_INTERVAL: '1s',
      CONCLAVE_BACKUP_KEEP: '1000',
    },
    mounts: Object.fromEntries(volumes.map((volume) => volume.split(':').reverse() as [string, string])),
  };
}
