import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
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

// Members serve the result at /console/, and a proxy may add a prefix. So all URLs are relative.
export default defineConfig({
  root: import.meta.dirname,
  base: './',
  plugins: [compressedCopies],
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
