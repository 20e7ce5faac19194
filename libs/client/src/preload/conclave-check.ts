#!/usr/bin/env node
import { parseArgs } from 'node:util';
import { setting } from './application.js';
import { checkBuild, checkEnvironment, redacted } from './deploy-check.js';

const help = `Usage: conclave-check [--schema FILE] [MODULE...]

Validates this build against the current releases of the environment in CONCLAVE_URL.
It starts no providers and reports no instance. It warns about variables in
.env.example that have no value, which does not change the exit code.

  MODULE         a compiled file that exports a Nest module or config classes,
                 such as dist/app.module.js; not the file that starts the application
  --schema FILE  a module that exports a Joi or Zod schema, or a validate function,
                 or registerAs files: separate them with commas, or use * and **
                 (default: CONCLAVE_SCHEMA)
  --from-env     validate this process's variables with the schema, without the
                 store; for conclave run --check

Exit codes: 0 valid, 1 violations, 2 the check could not be completed
`;

let hasViolations = false;

async function main(): Promise<number> {
  const options = {
    schema: { type: 'string' },
    'from-env': { type: 'boolean' },
    help: { type: 'boolean', short: 'h' },
  } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help === true) {
    process.stdout.write(help);
    return 0;
  }
  const schema = values.schema ?? setting('CONCLAVE_SCHEMA');
  const results = values['from-env'] === true ? checkEnvironment(schema) : checkBuild(positionals, schema);
  for await (const { subject, violations } of results) {
    hasViolations ||= violations.length > 0;
    const lines = [
      `${violations.length === 0 ? 'valid  ' : 'invalid'}  ${subject}`,
      ...violations.map((text) => `  ${text}`),
    ];
    process.stdout.write(`${lines.join('\n')}\n`);
  }
  return hasViolations ? 1 : 0;
}

function failed(error: unknown): number {
  // A module that validates its variables while it loads can quote them.
  const [message] = redacted([error instanceof Error ? error.message : String(error)]);
  process.stderr.write(`conclave-check: ${message}\n`);
  return hasViolations ? 1 : 2;
}

/** The application's modules may have opened connections or timers while they loaded. */
function exit(code: number): void {
  process.stdout.write('', () => process.stderr.write('', () => process.exit(code)));
}

// ConfigModule.forRoot rejects while its module loads, before anything can await it.
process.on('unhandledRejection', (error) => exit(failed(error)));
exit(await main().catch(failed));
