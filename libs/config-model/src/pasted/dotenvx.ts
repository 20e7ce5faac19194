import { ConfigModelError } from '../error.js';

const ciphertext = /^encrypted:[A-Za-z0-9+/]{16,}={0,2}$/;
const namedMax = 10;

/** Nothing would decrypt such a value on its way to the application. @throws ConfigModelError `invalid-document` */
export function checkNoDotenvxCiphertext(values: ReadonlyMap<string, string>): void {
  const hasPublicKey = [...values.keys()].some((name) => name.startsWith('DOTENV_PUBLIC_KEY'));
  const names = [...values].flatMap(([name, value]) =>
    (hasPublicKey ? value.startsWith('encrypted:') : ciphertext.test(value)) ? [name] : [],
  );
  if (names.length === 0) return;
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  throw new ConfigModelError(
    'invalid-document',
    `Conclave cannot decrypt the dotenvx ciphertext in ${names.slice(0, namedMax).join(', ')}${more}; ` +
      'run `dotenvx decrypt -f FILE --stdout > .env.plain`, use that file, and mark these variables as secrets (--secret)',
  );
}
