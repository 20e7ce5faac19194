// Bundles bin/ into one file, because each additional module delays every command.
import { build } from 'rolldown';

const checkoutImport = /^import \{ currentBundle \}.*\n/m;
const checkoutMember = "currentBundle() ?? new URL('../apps/server/dist/main.js'";

/**
 * The package always has a current server bundle.
 * @type {import('rolldown').Plugin}
 */
const packedMember = {
  name: 'packed-member',
  transform: {
    filter: { id: /\/built-modules\.mjs$/ },
    handler(code) {
      if (!code.includes(checkoutMember))
        throw new Error('built-modules.mjs has changed; update packedMember');
      return code.replace(checkoutMember, "new URL('../dist/member/main.mjs'").replace(checkoutImport, '');
    },
  },
};

/**
 * Returns the code. It still refers to packages and other compiled modules as a checkout does.
 * @param {string} executable
 */
export async function bundleLauncher(executable) {
  const { output } = await build({
    input: `./${executable}`,
    platform: 'node',
    external: (id, importer) => importer !== undefined && /^(?:[a-z@]|\.\.\/)/.test(id),
    makeAbsoluteExternalsRelative: false,
    tsconfig: false,
    plugins: [packedMember],
    write: false,
    output: { codeSplitting: false, comments: false },
  });
  return output[0].code;
}
