import { readMutants } from './mutants.js';
import { typeErrors } from './type-check.js';

for (const error of typeErrors(readMutants())) {
  process.stdout.write(`Failed: mutant ${error}\n`);
  process.exitCode = 1;
}
