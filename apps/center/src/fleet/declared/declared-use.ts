import { keyUse } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Report } from '../instance/taken-releases.js';
import { buildKey } from './build-retention.js';
import { DeclaredBuilds } from './declared-builds.js';

/** Tests whether an instance can get the value of a path from one of its requested namespaces, given as `app/namespace`. */
export type UseTest = (report: Report, name: string, path: string) => boolean;

/** Finds the keys that instances do not read. Where nothing proves that, a key counts as used. It does not authorize. */
@Injectable()
export class DeclaredUse {
  constructor(private readonly builds: DeclaredBuilds) {}

  async among(env: string, apps: Iterable<string>): Promise<UseTest> {
    const builds = await Promise.all([...new Set(apps)].map((app) => this.builds.newest({ env, app })));
    const rows = new Map(builds.flat().map(({ key, row }) => [key, row]));
    const tests = new Map<string, (path: string) => boolean>();
    return ({ id, row }, name, path) => {
      if (row.isUnsupported) return true;
      const key = JSON.stringify([id.app, row.build, name]);
      let test = tests.get(key);
      if (test === undefined) {
        const declared = rows.get(buildKey(id, row.build) ?? '')?.namespaces.get(name);
        tests.set(key, (test = keyUse(declared ?? { keys: [], isOpen: true })));
      }
      return test(path);
    };
  }
}
