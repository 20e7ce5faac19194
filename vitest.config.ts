import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { compiledModule, compiledModules } from './scripts/compiled-modules.mjs';
import { specsOf, tiers } from './scripts/test-tiers.mjs';
import { heapFlags } from './scripts/v8-flags.mjs';

// `npm test` runs the modules that it has compiled. Vitest alone imports the sources, so it sees an edit without a build;
// only worker threads then load from `dist`.
const isCompiled = process.env['CONCLAVE_TEST_COMPILED'] === '1';
const serverConditions = isCompiled ? ['node'] : ['conclave-source', 'node'];
const conditions = [...serverConditions, 'module', 'import', 'default'];
const isFull = process.env['CONCLAVE_FULL'] === '1';
/** A test of a full run does many times the usual work. */
const timeoutFactor = isFull ? 10 : 1;
/** In CI, simulations get only the CPU time that other tiers leave. */
const simulationMs = timeoutFactor * 3_600_000;

delete process.env['CONCLAVE_CONTEXT'];
// In any other zone, a daily job needs the option `timeZone`.
process.env['TZ'] = 'UTC';

/** Vitest starts large files first. A small file that takes minutes would finish alone, so it has a comment with `@slow`. */
class LongSpecsFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const slow = new Set(files.filter(({ moduleId }) => readFileSync(moduleId, 'utf8').includes('@slow')));
    const rank = (file: TestSpecification): number => Number(!slow.has(file));
    // The projects keep their order, because a worker is reused only within one.
    const projects = [...new Set(sorted.map(({ project }) => project))];
    return sorted.sort(
      (a, b) => projects.indexOf(a.project) - projects.indexOf(b.project) || rank(a) - rank(b),
    );
  }
}

export default defineConfig({
  plugins: isCompiled ? [compiledModules] : [],
  resolve: { conditions },
  // These are given to Node, which adds `import` or `require` itself: with both, CommonJS packages would get ES modules.
  ssr: { resolve: { conditions: serverConditions, externalConditions: serverConditions } },
  oxc: { target: 'node26', decorator: { legacy: true, emitDecoratorMetadata: true } },
  test: {
    pool: 'forks',
    server: { deps: { external: isCompiled ? [compiledModule] : [] } },
    execArgv: [...heapFlags, '--expose-gc'],
    // The specs of a worker share their modules, which take longer to load than most specs to run.
    isolate: false,
    sequence: { sequencer: LongSpecsFirst },
    // Packages are imported as in Node.js. Otherwise each use of an import, even of `Buffer`, passes a proxy.
    deps: { interopDefault: false },
    // Timeouts only detect hangs. They leave room for a machine that is many times slower under load.
    testTimeout: timeoutFactor * 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 30_000 } },
    // No command that a test starts may find the developer's own contexts and sessions.
    env: { XDG_CONFIG_HOME: join(import.meta.dirname, 'node_modules/.cache/test-config') },
    setupFiles: [
      'test/wait-timeout.ts',
      'test/property-seed.ts',
      'test/byte-equality.ts',
      'test/child-environment.ts',
      'test/real-io/setup.ts',
    ],
    projects: tiers.map((name) => ({
      extends: true,
      test: {
        name,
        include: specsOf(import.meta.dirname, name, isFull),
        ...(name === 'simulation' || name === 'mutants'
          ? { testTimeout: simulationMs, hookTimeout: simulationMs }
          : {}),
        globalSetup: name === 'upgrade' ? ['test/members/build-previous-release.ts'] : [],
      },
    })),
  },
});
