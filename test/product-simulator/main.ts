import { resolveSourcesToBuild } from '../simulator/source-resolution.js';

resolveSourcesToBuild();
const { main } = await import('./command.js');
process.exitCode = await main(process.argv.slice(2));
