import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

export interface BuiltCheckout {
  /** The path of the executable. */
  readonly program: string;
  readonly sdkUrl: string;
  /** The folder of the SDK as it is published. */
  readonly packedSdk: string;
}

/** @throws when the folder has not been built. */
export function builtCheckout(folder: string): BuiltCheckout {
  const [program, sdk] = ['bin/conclave', 'libs/client/dist/index.js'].map((path) => {
    const file = resolve(folder, path);
    if (!existsSync(file)) throw new Error(`${file} is missing; name the folder of a built checkout`);
    return file;
  });
  return { program, sdkUrl: pathToFileURL(sdk).href, packedSdk: resolve(folder, 'dist/packages/client') };
}
