import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Source from '../../apps/cli/src/connection/https-fetch.js';
import { repositoryRoot } from '../members/member-process.js';

// A relative import would not resolve from `test/dist`, where `npm run fixture` runs.
const built = pathToFileURL(join(repositoryRoot, 'apps/cli/dist/connection/https-fetch.js'));

/** The CLI's `fetch`, which accepts a CA. */
export const { httpsFetch } = (await import(built.href)) as typeof Source;
