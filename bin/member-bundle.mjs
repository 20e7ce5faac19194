// The bundles of a member and of `conclave config`. scripts/bundle-member.mjs creates them from tsc's output.
import { statSync } from 'node:fs';

const repository = new URL('../', import.meta.url);
const projects = [
  'apps/server',
  'apps/center',
  'libs/grpc',
  'libs/protocol',
  'libs/center-api',
  'libs/client',
  'libs/config-model',
];
const inputs = inputsOf(projects);

export const bundleFolder = 'apps/server/dist/bundle';
/** This file is written last. */
const bundleStamp = `${bundleFolder}/package.json`;

/** A checkout and the package have this file at the same path. */
export const getBundle = 'dist/cli/config-get.cjs';
const getInputs = inputsOf(['apps/cli', 'libs/center-api', 'libs/config-model']);

/** All other `config` commands. Only a checkout has this file, because the package's whole CLI is bundled. */
export const configBundle = 'dist/cli/config.cjs';
const configInputs = [...getInputs, ...inputsOf(['libs/client', 'libs/grpc', 'libs/protocol'])];

/** The entry of the member's bundle. Undefined when there is no bundle, or when something was built after it. */
export function currentBundle(root = repository) {
  return isCurrent(bundleStamp, inputs, root) ? new URL(`${bundleFolder}/main.mjs`, root) : undefined;
}

/** The same for the bundle of `conclave config get`. */
export function currentGetBundle(root = repository) {
  return isCurrent(getBundle, getInputs, root) ? new URL(getBundle, root) : undefined;
}

/** The same for the bundle of the other `config` commands. */
export function currentConfigBundle(root = repository) {
  return isCurrent(configBundle, configInputs, root) ? new URL(configBundle, root) : undefined;
}

/**
 * One of these files is written whenever a module of these projects changes.
 * @param {readonly string[]} folders
 */
function inputsOf(folders) {
  return [...folders.map((folder) => `${folder}/dist/.tsbuildinfo`), 'package-lock.json'];
}

/**
 * @param {string} stamp
 * @param {readonly string[]} sources
 * @param {URL} root
 */
function isCurrent(stamp, sources, root) {
  /** @param {string} path */
  const writtenAt = (path) => statSync(new URL(path, root), { throwIfNoEntry: false })?.mtimeMs;
  const bundledAt = writtenAt(stamp);
  return bundledAt !== undefined && sources.every((path) => (writtenAt(path) ?? 0) <= bundledAt);
}
