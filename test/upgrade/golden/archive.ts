import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Version } from '../../members/released-program.js';
import { type CenterRecord } from './center-content.js';

export function extract(version: Version, folder: string): void {
  execFileSync('tar', ['xzf', join(import.meta.dirname, `data/${version}.tar.gz`), '-C', folder]);
}

export function readCenterRecord(folder: string): CenterRecord {
  return JSON.parse(readFileSync(join(folder, 'center.json'), 'utf8')) as CenterRecord;
}
