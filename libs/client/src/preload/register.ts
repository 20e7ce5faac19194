// `node --import @conclave/client/register`. Node evaluates the application only after this has finished.
import { decideRole } from './process-role.js';

const role = decideRole();
// Threads, tools and tests do not wait for the SDK to load.
if (role !== 'none') await (await import('./preload.js')).preload(role);
