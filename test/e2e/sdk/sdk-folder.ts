import { join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';

const packages = process.env['CONCLAVE_PACKAGES'];

/** A folder in which `@conclave/client` resolves: to the packed SDK if there is one, because it loads in half the time. */
export const sdkFolder = packages === undefined ? repositoryRoot : join(packages, 'client');
