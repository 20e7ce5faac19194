import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { defineConfig, type Plugin } from 'vite';

/** Writes a compressed copy of every file, so that members need not compress them for each request. */
const compressedCopies: Plugin = {
  name: 'compressed-copies',
  writeBundle({ dir = '' }) {
    const assets = join(dir, 'assets');
    for (const file of readdirSync(assets)) {
      writeFileSync(join(assets, `${file}.gz`), gzipSync(readFileSync(join(assets, file)), { level: 9 }));
    }
  },
};

/** Lists the bundled files, so that the server package's SBOM and notices cover the console. */
const moduleList: Plugin = {
  name: 'module-list',
  writeBundle({ dir = '' }, bundle) {
    const files = Object.values(bundle)
      .flatMap((output) => (output.type === 'chunk' ? output.moduleIds : []))
      .filter((id) => !id.startsWith('\0'))
      .map((file) => relative(join(import.meta.dirname, '../..'), file));
    writeFileSync(join(dir, '../modules.json'), JSON.stringify(files));
  },
};

// Members serve the result at /console/, and a proxy may add a prefix. So all URLs are relative.
export default defineConfig({
  root: import.meta.dirname,
  base: './',
  plugins: [compressedCopies, moduleList],
  resolve: { conditions: ['conclave-source', 'module', 'browser', 'production', 'import', 'default'] },
  build: {
    outDir: 'dist/site',
    emptyOutDir: true,
    target: 'es2022',
    reportCompressedSize: false,
    rolldownOptions: {
      // Hides warnings about directives of React Server Components, which have no effect here.
      onLog: (level, log, handle) => {
        if (log.code !== 'MODULE_LEVEL_DIRECTIVE') handle(level, log);
      },
    },
  },
});
