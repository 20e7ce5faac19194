import { existsSync, readFileSync } from 'node:fs';
import { decodeTextLeniently } from '@conclave/config-model';
import { type OptionsDisk } from '../options/server-options.js';
import { memberDirectory } from './member-directory.js';

/** Access to the real disk for reading the options. */
export const optionsDisk: OptionsDisk = {
  readText(path) {
    try {
      return decodeTextLeniently(readFileSync(path));
    } catch {
      return undefined;
    }
  },
  holdsMember: (dataDir) => existsSync(memberDirectory(dataDir)),
};
