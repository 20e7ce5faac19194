import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';
import { type CenterRecord } from './center-content.js';

/** The releases that have an archive, oldest first. Three of them report the version 0.1.0. */
export const versions = [
  '0.1.0-first',
  '0.1.0-second',
  '0.1.0-third',
  '0.2.0',
  '0.3.0',
  '0.4.0',
  '0.5.0',
  '0.6.0',
] as const;

export type Version = (typeof versions)[number];

export function isAtLeast(version: Version, first: Version): boolean {
  return versions.indexOf(version) >= versions.indexOf(first);
}

export function versionsSince(first: Version): Version[] {
  return versions.filter((version) => isAtLeast(version, first));
}

export function archiveOf(version: Version): string {
  return join(repositoryRoot, `test/upgrade/golden/data/${version}.tar.gz`);
}

export function extract(version: Version, folder: string): void {
  execFileSync('tar', ['xzf', archiveOf(version), '-C', folder]);
}

export function readCenterRecord(folder: string): CenterRecord {
  return JSON.parse(readFileSync(join(folder, 'center.json'), 'utf8')) as CenterRecord;
}
