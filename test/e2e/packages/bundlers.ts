import { build as buildWithEsbuild } from 'esbuild';
import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';
import { build as buildWithRolldown } from 'rolldown';
import webpack from 'webpack';

export type BundleFormat = 'esm' | 'cjs';

/** Options for programs with packages that do not support bundlers. */
export interface Surroundings {
  /** Packages, or parts of them, that are imported but not installed. */
  readonly absent: readonly string[];
  /**
   * True when the code needs both `require` and `import.meta.url`. esbuild provides each of them in one
   * format only.
   */
  readonly isOfBothFormats: boolean;
}

/** Bundles a program with all its imports into one file. Returns the warnings. */
export type Bundler = (
  entry: string,
  file: string,
  format: BundleFormat,
  surroundings?: Surroundings,
) => Promise<readonly string[]>;

const plain: Surroundings = { absent: [], isOfBothFormats: false };
const anyPartOf = (name: string): RegExp => new RegExp(`^${name}(?:/|$)`);

/** Code that users of esbuild put in front of such a file. */
const bothFormats = {
  esm: {
    banner: {
      js: `import { createRequire as outside } from 'node:module'; const require = outside(import.meta.url);`,
    },
  },
  cjs: {
    banner: { js: `const ownUrl = require('node:url').pathToFileURL(__filename).href;` },
    define: { 'import.meta.url': 'ownUrl' },
  },
};

/** The bundlers with their default options for Node. No option mentions our packages. */
export const bundlers: Readonly<Record<string, Bundler>> = {
  async esbuild(entry, file, format, { absent, isOfBothFormats } = plain) {
    const { warnings } = await buildWithEsbuild({
      entryPoints: [entry],
      outfile: file,
      format,
      platform: 'node',
      bundle: true,
      external: [...absent],
      ...(isOfBothFormats ? bothFormats[format] : {}),
      logLevel: 'silent',
    });
    return warnings.map(({ text }) => text);
  },

  async rolldown(entry, file, format, { absent } = plain) {
    const warnings: string[] = [];
    await buildWithRolldown({
      input: entry,
      platform: 'node',
      external: absent.map(anyPartOf),
      output: { file, format, codeSplitting: false },
      onLog: (level, { message }) => void (level === 'warn' && warnings.push(message)),
    });
    return warnings;
  },

  async webpack(entry, file, format, { absent } = plain) {
    const isModule = format === 'esm';
    const compiler = webpack({
      mode: 'production',
      target: 'node26',
      entry,
      externals: absent.map(anyPartOf),
      externalsType: 'import',
      output: {
        module: isModule,
        path: dirname(file),
        filename: basename(file),
        library: { type: isModule ? 'module' : 'commonjs2' },
        ...(isModule ? { chunkFormat: 'module' } : {}),
      },
      optimization: { minimize: false },
    });
    const stats = await promisify(compiler.run.bind(compiler))();
    await promisify(compiler.close.bind(compiler))();
    const { errors = [], warnings = [] } = stats!.toJson('errors-warnings');
    if (errors.length > 0) throw new Error(errors.map(({ message }) => message).join('\n'));
    return warnings.map(({ message }) => message);
  },
};
