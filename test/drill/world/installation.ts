import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { type PackedPackages } from '../../e2e/packages/packed-packages.js';
import { withLinkedPackages } from '../../members/locked-packages.js';
import { repositoryRoot } from '../../members/member-process.js';
import { releaseEnvironment } from '../../members/released-program.js';

const example = join(repositoryRoot, 'examples/adopted-app');
const terminus = '@nestjs/terminus@11.1.1';

/** Builds the reference application with the modules of `../app` and the packed SDK, and returns its folder. */
export function installApplication(packed: PackedPackages): string {
  const folder = packed.emptyFolder('shop');
  cpSync(packed.folder('client'), join(folder, 'node_modules/@conclave/client'), { recursive: true });
  const ofClient = Object.entries(packed.manifest('client').dependencies ?? {}).map((entry) =>
    entry.join('@'),
  );
  const modules = cachedDependencies([terminus, ...ofClient]);
  for (const name of readdirSync(modules))
    symlinkSync(join(modules, name), join(folder, 'node_modules', name));
  for (const name of ['package.json', '.env.example']) cpSync(join(example, name), join(folder, name));
  transpile(join(example, 'src'), join(folder, 'dist'));
  transpile(join(repositoryRoot, 'test/drill/app'), join(folder, 'dist/drill'));
  return folder;
}

function cachedDependencies(additional: readonly string[]): string {
  const hash = createHash('sha256')
    .update(readFileSync(join(example, 'package-lock.json')))
    .update(additional.join());
  const cwd = join(repositoryRoot, 'dist/drill', hash.digest('hex').slice(0, 16));
  const marker = join(cwd, 'installed');
  if (!existsSync(marker)) {
    rmSync(cwd, { recursive: true, force: true });
    for (const name of ['package.json', 'package-lock.json']) cpSync(join(example, name), join(cwd, name));
    const flags = ['--omit=dev', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
    const env = { ...process.env, ...releaseEnvironment };
    withLinkedPackages(
      cwd,
      () => void execFileSync('npm', ['install', ...flags, ...additional], { cwd, env }),
    );
    mkdirSync(marker);
  }
  return join(cwd, 'node_modules');
}

/** It does not check types, so that the same sources run on the SDK of another commit. */
function transpile(from: string, to: string): void {
  const options: ts.CompilerOptions = {
    module: ts.ModuleKind.CommonJS,
    target: ts.ScriptTarget.ES2023,
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
  };
  const paths = readdirSync(from, { recursive: true, encoding: 'utf8' });
  for (const path of paths.filter((name) => /(?<!\.spec)\.ts$/.test(name))) {
    const target = join(to, path.replace(/ts$/, 'js'));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, ts.transpile(readFileSync(join(from, path), 'utf8'), options));
  }
}
