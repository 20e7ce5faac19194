// Runs one instance for each kind of check, so that no rejection hides another. Its arguments name them.
import { inspect } from 'node:util';
import { type ConclaveClient, createClient, type DocumentView } from '@conclave/client';
import * as classes from './classes.js';
import { accepted, check, quote } from './quote.js';

type Configs = ConclaveClient['config'];

function passwordIn(views: ReadonlyMap<string, DocumentView>): unknown {
  return views.get('main')?.values.get('password') ?? accepted;
}

function follow(config: Configs): () => unknown {
  let password: unknown = accepted;
  config.document$('main').subscribe(({ values }) => (password = values.get('password')));
  return () => password;
}

const hooks: Readonly<Record<string, (config: Configs) => void>> = {
  'hook-returns': (config) => {
    config.addValidator((views) =>
      passwordIn(views) === accepted ? [] : [quote('hook-returns', passwordIn(views))],
    );
    follow(config);
  },
  'hook-throws': (config) => {
    config.addValidator((views) => (check('hook-throws', passwordIn(views)), []));
    follow(config);
  },
  'health-returns': (config) => {
    const password = follow(config);
    config.addHealthCheck(
      () => password() === accepted || { healthy: false, reason: quote('health-returns', password()) },
    );
  },
  'health-throws': (config) => {
    const password = follow(config);
    config.addHealthCheck(() => (check('health-throws', password()), true));
  },
};

/** As an application would, it logs the whole error with its causes. */
function logError(error: unknown): void {
  process.stderr.write(`${inspect(error, { depth: null })}\n`);
}

setInterval(() => undefined, 60_000);
for (const name of process.argv.slice(2)) {
  const { config } = createClient({ config: { app: 'shop', env: 'dev', instanceId: name, build: name } });
  if (name in hooks) hooks[name](config);
  else config.ref<object>(classes[name as keyof typeof classes]).catch(logError);
}
