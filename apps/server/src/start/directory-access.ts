import { statSync } from 'node:fs';
import { type ServerOptions } from '../options/server-options.js';
import { memberDirectory } from './member-directory.js';

const groupAndOthers = 0o077;
const writing = 0o022;
const entering = 0o011;

/**
 * Finds directories of a member that other users of the machine can change, or whose data they can read. The
 * member makes its directories for its own user only, but some are there before its first start, or are copied.
 * They are no reason to refuse the start, because volumes of containers are often open to everybody.
 */
export function openDirectories({ dataDir, walDir }: Pick<ServerOptions, 'dataDir' | 'walDir'>): string[] {
  const outer = modeOf(dataDir);
  const places = [
    // This one only holds the next one. Whoever can write to it can replace the next one.
    [dataDir, outer & writing],
    [memberDirectory(dataDir), (outer & entering) === 0 ? 0 : modeOf(memberDirectory(dataDir))],
    [walDir, walDir === '' ? 0 : modeOf(walDir)],
  ] as const;
  return places.flatMap(([directory, mode]) => {
    if (mode === 0) return [];
    const verb = (mode & writing) === 0 ? 'read' : 'change';
    return [
      `other users of this machine can ${verb} the data in ${directory}; \`chmod 700 ${directory}\` restricts access`,
    ];
  });
}

/** What others may do there. Nothing, if there is no such directory. */
function modeOf(directory: string): number {
  return (statSync(directory, { throwIfNoEntry: false })?.mode ?? 0) & groupAndOthers;
}
