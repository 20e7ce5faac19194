// Bundles the config center of a checkout's member, with its packages. Loading their files one by one
// would take longer than all the rest of the time to the first console page.
import { join } from 'node:path';
import { replaceFile } from './replace-file.mjs';
import { yamlAlias } from './yaml-alias.mjs';

const entry = 'apps/server/dist/supervisor/member-center.js';

/** These stay in node_modules: they serve their own files, or are optional and absent. */
const external = [
  /^swagger-ui-dist(?:\/|$)/,
  /^@nestjs\/(?:microservices|websockets|platform-express)(?:\/|$)/,
  /^@fastify\/(?:multipart|view)$/,
];

/**
 * @param {string} folder
 * @param {import('rolldown').Plugin} placement lets the center find the console's files from that folder
 */
export async function writeCenterBundle(folder, placement) {
  const { build } = await import('rolldown');
  const { output } = await build({
    input: entry,
    platform: 'node',
    external,
    resolve: { alias: yamlAlias },
    tsconfig: false,
    plugins: [placement],
    checks: { eval: false, ineffectiveDynamicImport: false },
    write: false,
    output: {
      keepNames: true,
      // Decorators need what `reflect-metadata` has added before.
      strictExecutionOrder: true,
      // A running center loads some files late. Their names and exports stay the same in the next build.
      minifyInternalExports: false,
      chunkFileNames: '[name].js',
      comments: { legal: true, annotation: false, jsdoc: false },
    },
  });
  replaceFile(join(folder, 'package.json'), '{ "type": "module" }\n');
  for (const file of output) if (file.type === 'chunk') replaceFile(join(folder, file.fileName), file.code);
}
