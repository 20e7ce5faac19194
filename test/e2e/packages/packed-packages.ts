import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createFolderOnce, linkFolder } from '../../members/locked-packages.js';
import { repositoryRoot } from '../../members/member-process.js';

export const packageNames = ['client', 'server'] as const;

/** The fields of a package.json that the checks need. */
export interface Manifest {
  readonly version: string;
  readonly exports: Readonly<Record<string, unknown>>;
  readonly files?: readonly string[];
  readonly bin?: Readonly<Record<string, string>>;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/** The output of scripts/pack.mjs. Packs below `parent`, unless the test run has packed already. */
export function packsFolder(parent: string): string {
  if (process.env['CONCLAVE_PACKAGES'] !== undefined) return process.env['CONCLAVE_PACKAGES'];
  const folder = join(parent, 'packs');
  execFileSync(process.execPath, ['scripts/pack.mjs', `--out=${folder}`], { cwd: repositoryRoot });
  return folder;
}

export function unpack(tarball: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-xzf', tarball, '-C', folder, '--strip-components=1']);
}

/**
 * The published packages, unpacked in a project outside of the repository. All code of ours there comes from
 * the tarballs; the other packages are those of the repository. Specs share these files, so do not edit them.
 */
export class PackedPackages {
  private constructor(
    /**
     * The folder for all projects. The projects are beside each other, so that none finds the packages of
     * another.
     */
    private readonly root: string,
    readonly project: string,
    /** The output folder of `scripts/pack.mjs`. */
    readonly out: string,
  ) {}

  static create(): PackedPackages {
    const root = mkdtempSync(join(tmpdir(), 'conclave-packages-'));
    const project = join(root, 'project');
    const modules = join(project, 'node_modules');
    mkdirSync(join(modules, '@conclave'), { recursive: true });
    for (const name of readdirSync(join(repositoryRoot, 'node_modules'))) {
      if (name.startsWith('.') || name === '@conclave') continue;
      symlinkSync(join(repositoryRoot, 'node_modules', name), join(modules, name));
    }
    const packed = new PackedPackages(root, project, packsFolder(root));
    for (const name of packageNames) {
      createFolderOnce(packed.cacheFolder(name), (staging) => unpack(packed.tarball(name), staging));
      linkFolder(packed.cacheFolder(name), packed.folder(name));
    }
    return packed;
  }

  /** A path that is the same for all specs, until the packages are packed again. */
  cacheFolder(name: string): string {
    return join(this.out, `.cache-${statSync(this.tarball('server')).mtimeMs}`, name);
  }

  folder(name: string): string {
    return join(this.project, 'node_modules/@conclave', name);
  }

  tarball(name: string): string {
    const { version } = JSON.parse(readFileSync(join(this.out, name, 'package.json'), 'utf8')) as Manifest;
    return join(this.out, `conclave-${name}-${version}.tgz`);
  }

  manifest(name: string): Manifest {
    return JSON.parse(readFileSync(join(this.folder(name), 'package.json'), 'utf8')) as Manifest;
  }

  /** The text of every file that is not binary, by its path in the package. */
  files(name: string): ReadonlyMap<string, string> {
    const folder = this.folder(name);
    const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    return new Map(paths.map((path) => [path.slice(folder.length + 1), readFileSync(path, 'utf8')]));
  }

  /** Runs a module in a project, and returns the JSON that it prints. */
  run(type: 'module' | 'commonjs', code: string, project = this.project): unknown {
    const { status, stdout, stderr } = spawnSync(process.execPath, [`--input-type=${type}`, '--eval', code], {
      cwd: project,
      encoding: 'utf8',
      timeout: 60_000,
    });
    if (status !== 0) throw new Error(`exit code ${status}\n${stdout}\n${stderr}`);
    return JSON.parse(stdout);
  }

  /** A folder from which no package can be found. */
  emptyFolder(name: string): string {
    const folder = join(this.root, 'empty', name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** A project with copies of our packages and only these others. */
  projectWith(name: string, ...others: readonly string[]): string {
    const project = join(this.root, name);
    const modules = join(project, 'node_modules');
    for (const own of packageNames) linkFolder(this.folder(own), join(modules, '@conclave', own));
    for (const other of others)
      symlinkSync(join(repositoryRoot, 'node_modules', other), join(modules, other));
    return project;
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
