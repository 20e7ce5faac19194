// The bundle of a member in a checkout. scripts/bundle-member.mjs makes it of the modules that tsc has built.
import { statSync } from 'node:fs';

const repository = new URL('../', import.meta.url);
const projects = [
  'apps/server',
  'apps/center',
  'libs/grpc',
  'libs/protocol',
  'libs/center-api',
  'libs/config-model',
];
/** One of these files is written whenever a module of the bundle changes. */
const inputs = [...projects.map((project) => `${project}/dist/.tsbuildinfo`), 'package-lock.json'];

export const bundleFolder = 'apps/server/dist/bundle';
/** This file is written last. */
const bundleStamp = `${bundleFolder}/package.json`;

/** The entry of the bundle. Undefined when there is no bundle, or when something was built after it. */
export function currentBundle(root = repository) {
  /** @param {string} path */
  const writtenAt = (path) => statSync(new URL(path, root), { throwIfNoEntry: false })?.mtimeMs;
  const bundledAt = writtenAt(bundleStamp);
  if (bundledAt === undefined || inputs.some((path) => (writtenAt(path) ?? 0) > bundledAt)) return undefined;
  return new URL(`${bundleFolder}/main.mjs`, root);
}
