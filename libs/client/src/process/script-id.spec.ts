import { expect, it } from 'vitest';
import { scriptIdOf } from './script-id.js';

const idOf = (command: string) => {
  const [script = '', ...args] = command.split(' ');
  return scriptIdOf(script, args);
};

it.each([
  ['/releases/1/main.js', 'C:\\releases\\2\\main.js'],
  ['main.js --port 3000', 'main.js --port 3001'],
  ['main.js 3000', 'main.js web-2'],
  ['conclave run --instance-id a -- node dist/main.js', 'conclave run --instance-id b -- node main.js'],
  ['conclave run -- node main.js --host 10.0.0.5', 'conclave run -- node main.js --host 10.0.0.6'],
  ['conclave run -- node main.js --name web-1', 'conclave run -- node main.js --name web-2'],
  ['conclave run -- node main.js', 'conclave run -- node --import ./tracing.js main.js'],
])('gives %s the same ID as %s', (one, other) => {
  expect(idOf(one)).toBe(idOf(other));
});

it.each([
  ['main.js', 'seed.js'],
  ['conclave run -- yarn workspace api start', 'conclave run -- yarn workspace api migrate'],
  ['cli.js start', 'cli.js db:migrate'],
  ['conclave run -- npm run start', 'conclave run -- npm run migrate'],
  [
    'conclave run -- node -r dotenv/config --import tsx main.ts',
    'conclave run -- node -r dotenv/config --import tsx seed.ts',
  ],
  ['conclave run -- node main.js --role web', 'conclave run -- node main.js --role worker'],
  ['conclave run -- node --enable-source-maps main.js', 'conclave run -- node --enable-source-maps s3.js'],
])('distinguishes %s from %s', (one, other) => {
  expect(idOf(one)).not.toBe(idOf(other));
});
