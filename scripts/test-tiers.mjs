// Assigns every spec to one tier by its suffix or folder. The tiers are the projects of vitest.config.ts.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

export const tiers = /** @type {const} */ (['quick', 'system', 'faults', 'upgrade', 'simulation', 'mutants']);

/** @typedef {(typeof tiers)[number]} Tier */

/** @type {Readonly<Record<string, Tier | undefined>>} */
const tierByFolder = {
  architecture: 'quick',
  robustness: 'faults',
  upgrade: 'upgrade',
  simulator: 'simulation',
  'product-simulator': 'simulation',
  mutants: 'mutants',
};

/**
 * A suffix such as `.system.spec.ts` names the tier. Without one, a spec next to the code is `quick`, and a spec in
 * `test/` has the tier of its nearest folder that has one, or `system`.
 *
 * @param {string} spec path from the repository root
 * @returns {Tier}
 */
export function tierOf(spec) {
  const named = tiers.find((tier) => spec.includes(`.${tier}.`));
  if (named !== undefined) return named;
  if (!spec.startsWith('test/')) return 'quick';
  const ofFolders = spec.split('/').flatMap((folder) => tierByFolder[folder] ?? []);
  return ofFolders.at(-1) ?? 'system';
}

/**
 * @param {string} root
 * @param {Tier} tier
 * @param {boolean} isFull whether to include the specs with the suffix `.full.spec.ts`
 * @returns {string[]}
 */
export function specsOf(root, tier, isFull) {
  return findSpecs(root).filter((spec) => tierOf(spec) === tier && (isFull || !spec.includes('.full.')));
}

/**
 * @param {string} root
 * @returns {string[]} the paths of all specs, relative to `root`
 */
export function findSpecs(root, folder = '') {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder + entry.name;
    if (!entry.isDirectory()) return /\.spec\.(tsx?|mjs)$/.test(path) ? [path] : [];
    // The examples are projects of their own. test/e2e/packages runs their specs against the packed packages.
    if (path === 'examples') return [];
    return /^(\..*|node_modules|dist|.*\.etcd)$/.test(entry.name) ? [] : findSpecs(root, `${path}/`);
  });
}
