import { join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';
import { Command } from './command.js';

/** Starts an application of examples/ like `npm run example`. */
export function startExample(name: string, endpoint: string, compiled = 'examples/dist'): Command {
  const env = { ...process.env, CONCLAVE_ENDPOINTS: endpoint, NO_COLOR: '1' };
  return new Command([process.execPath, join(compiled, name, 'src/main.js')], repositoryRoot, env);
}
