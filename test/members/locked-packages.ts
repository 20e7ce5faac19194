// Unpacking is most of the time of an installation, and the projects that tests install share most of their packages.
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { repositoryRoot } from './member-process.js';

interface LockEntry {
  readonly integrity?: string;
  readonly resolved?: string;
  readonly hasInstallScript?: boolean;
  readonly bin?: Readonly<Record<string, string>>;
  readonly bundleDependencies?: unknown;
}

interface ReusablePackage extends LockEntry {
  /** In the project. */
  readonly path: string;
  readonly integrity: string;
}

/**
 * Gives a project hard links to the packages of its lock file that the checkout or an earlier installation has, with
 * the same integrity hash. `install` must run `npm install`, which adds the others; `npm ci` would delete the links.
 */
export function withLinkedPackages(project: string, install: () => void, checkout = repositoryRoot): void {
  const wanted = reusablePackages(join(project, 'package-lock.json'));
  const installed = reusablePackages(join(checkout, 'node_modules/.package-lock.json'));
  const inCheckout = new Map(installed.map(({ path, integrity }) => [integrity, join(checkout, path)]));
  const sourceOf = (integrity: string): string =>
    inCheckout.get(integrity) ??
    join(checkout, 'dist/unpacked', createHash('sha256').update(integrity).digest('hex').slice(0, 32));
  for (const { path, integrity, bin } of wanted) {
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/node_modules/')));
    if (existsSync(join(project, parent))) linkPackage(sourceOf(integrity), join(project, path));
    linkExecutables(join(project, path), join(project, parent, 'node_modules/.bin'), bin);
  }
  install();
  for (const { path, integrity } of reusablePackages(join(project, 'node_modules/.package-lock.json')))
    if (!inCheckout.has(integrity)) linkPackage(join(project, path), sourceOf(integrity));
}

/** Only registry packages that npm unpacks and then leaves alone, because a change to a linked file changes every copy. */
function reusablePackages(lockFile: string): ReusablePackage[] {
  if (!existsSync(lockFile)) return [];
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as { packages: Record<string, LockEntry> };
  return Object.entries(packages).flatMap(([path, entry]) => {
    const { integrity, resolved, hasInstallScript, bin, bundleDependencies } = entry;
    if (integrity === undefined || resolved?.startsWith('file:')) return [];
    return hasInstallScript || bundleDependencies ? [] : { path, integrity, bin };
  });
}

/** Without these links, npm would unpack the package again. */
function linkExecutables(from: string, to: string, executables: LockEntry['bin'] = {}): void {
  for (const [name, file] of Object.entries(executables)) {
    if (!existsSync(join(from, file)) || existsSync(join(to, name))) continue;
    mkdirSync(to, { recursive: true });
    symlinkSync(relative(to, join(from, file)), join(to, name));
  }
}

function linkPackage(from: string, to: string): void {
  if (existsSync(from)) createFolderOnce(to, (staging) => linkFolder(from, staging, 'node_modules'));
}

/** The folder appears complete or not at all, because specs run in parallel. */
export function createFolderOnce(folder: string, create: (staging: string) => void): void {
  if (existsSync(folder)) return;
  mkdirSync(dirname(folder), { recursive: true });
  const parent = mkdtempSync(join(dirname(folder), '.staging-'));
  try {
    create(join(parent, 'folder'));
    renameSync(join(parent, 'folder'), folder);
  } catch (error) {
    // Another spec was faster.
    if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY') throw error;
  } finally {
    rmSync(parent, { recursive: true });
  }
}

/** Copies a folder with hard links where it can, so the files of the copy must not be edited. */
export function linkFolder(from: string, to: string, omitted?: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.name === omitted) continue;
    const source = join(from, entry.name);
    const target = join(to, entry.name);
    if (entry.isDirectory()) linkFolder(source, target);
    else if (entry.isSymbolicLink()) symlinkSync(readlinkSync(source), target);
    else linkFile(source, target);
  }
}

function linkFile(from: string, to: string): void {
  try {
    linkSync(from, to);
  } catch (error) {
    if (!['EXDEV', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    copyFileSync(from, to);
  }
}
