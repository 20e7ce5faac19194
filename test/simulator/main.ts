import { rmSync } from 'node:fs';
import { resolveSourcesToBuild } from './source-resolution.js';

const args = process.argv.slice(2);
const mutant = args.find((arg) => arg.startsWith('--mutant='))?.slice('--mutant='.length);
// Imported only when needed, because building a mutant needs the compiler.
const isOne = mutant !== undefined && mutant !== 'all';
const engine = !isOne ? undefined : (await import('./mutants/mutated-engine.js')).build(mutant);
resolveSourcesToBuild(engine);
const { main } = await import('./command.js');
process.exitCode = await main(args);
if (engine !== undefined) rmSync(engine, { recursive: true });
