import { register } from 'node:module';

register('../product-simulator/source-resolution.js', import.meta.url);
const { main } = await import('./command.js');
process.exitCode = await main(process.argv.slice(2));
