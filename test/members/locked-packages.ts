// Unpacking is most of the time of an installation, and the projects that tests install share most of their packages.
import { createHash } from 'node:crypto';
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { repositoryRoot } from './member-process.js';

interface LockEntry {
  readonly integrity?: string;
  readonly hasInstallScript?: boolean;
  readonly bin?: unknown;
  readonly bundleDependencies?: unknown;
}

/** By path in the project. */
type Integrities = ReadonlyMap<string, string>;

/**
 * Gives a project hard links to the packages of its lock file that the checkout or an earlier installation has, with
 * the same integrity hash. `install` must run `npm install`, which adds the others; `npm ci` would delete the links.
 */
export function withLinkedPackages(project: string, install: () => void, checkout = repositoryRoot): void {
  const wanted = reusablePackages(join(project, 'package-lock.json'));
  const installed = reusablePackages(join(checkout, 'node_modules/.package-lock.json'));
  const inCheckout = new Map([...installed].map(([path, integrity]) => [integrity, join(checkout, path)]));
  const sourceOf = (integrity: string): string =>
    inCheckout.get(integrity) ??
    join(checkout, 'dist/unpacked', createHash('sha256').update(integrity).digest('hex').slice(0, 32));
  for (const [path, integrity] of wanted) {
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/node_modules/')));
    if (existsSync(join(project, parent))) linkPackage(sourceOf(integrity), join(project, path));
  }
  install();
  for (const [path, integrity] of reusablePackages(join(project, 'node_modules/.package-lock.json')))
    if (!inCheckout.has(integrity)) linkPackage(join(project, path), sourceOf(integrity));
}

/** Only packages that npm unpacks and then leaves alone, because a change to a linked file changes every copy. */
function reusablePackages(lockFile: string): Integrities {
  if (!existsSync(lockFile)) return new Map();
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as { packages: Record<string, LockEntry> };
  return new Map(
    Object.entries(packages).flatMap(([path, { integrity, hasInstallScript, bin, bundleDependencies }]) =>
      integrity === undefined || hasInstallScript || bin || bundleDependencies ? [] : [[path, integrity]],
    ),
  );
}

/** The target appears complete or not at all, because specs install in parallel. */
function linkPackage(from: string, to: string): void {
  if (!existsSync(from) || existsSync(to)) return;
  mkdirSync(dirname(to), { recursive: true });
  const staging = mkdtempSync(join(dirname(to), '.linking-'));
  try {
    linkFolder(from, join(staging, 'package'), 'node_modules');
    renameSync(join(staging, 'package'), to);
  } catch (error) {
    // Another file system, or another spec was faster.
    if (!['EXDEV', 'EPERM', 'ENOTEMPTY'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  } finally {
    rmSync(staging, { recursive: true });
  }
}

function linkFolder(from: string, to: string, omitted?: string): void {
  mkdirSync(to);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.name === omitted) continue;
    if (entry.isDirectory()) linkFolder(join(from, entry.name), join(to, entry.name));
    else linkSync(join(from, entry.name), join(to, entry.name));
  }
}
