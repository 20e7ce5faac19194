import { postgresPrograms } from '../e2e/sdk/postgres-server.js';
import { hasProgram } from '../members/member-process.js';
import { timeOf } from './checks/finding.js';
import { type CommandLine, parseCommandLine, usage } from './command-line.js';
import { runDrill } from './drill.js';
import { report } from './report.js';

function exit(code: number, message: string): Promise<never> {
  // The waits of an unfinished step would keep the process running.
  return new Promise(() =>
    (code < 2 ? process.stdout : process.stderr).write(`${message}\n`, () => process.exit(code)),
  );
}

async function main(): Promise<never> {
  let options: CommandLine;
  try {
    options = parseCommandLine(process.argv.slice(2));
  } catch (error) {
    return exit(2, `${(error as Error).message}\n\n${usage}`);
  }
  if (options.wantsHelp) return exit(0, usage);
  if (postgresPrograms === undefined || !hasProgram('redis-server'))
    return exit(2, 'install postgresql and redis-server first');

  const onProgress = (stage: string): void =>
    void process.stdout.write(`${timeOf(Date.now())} seed ${options.seed}: ${stage}\n`);
  onProgress('preparing the packages');
  const interruption = new AbortController();
  try {
    process.env['CONCLAVE_PACKAGES'] = options.packages();
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interruption.abort());
    const result = await runDrill({ ...options, signal: interruption.signal, onProgress });
    return exit(result.findings.length === 0 ? 0 : 1, report(result));
  } catch (error) {
    return interruption.signal.aborted
      ? exit(130, 'interrupted')
      : exit(2, `the drill could not run: ${(error as Error).stack}`);
  }
}

await main();
