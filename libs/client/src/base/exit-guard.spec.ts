import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const built = (path: string) => JSON.stringify(new URL(`../../dist/${path}`, import.meta.url).href);
const violation = 'the validator called process.exit(3)';

/** Vitest replaces `process.exit`, so the guard runs in a process of its own. */
function run(program: string) {
  const source = `
    import { exit } from 'node:process';
    import { withoutExit, withoutExitAsync } from ${built('base/exit-guard.js')};
    const turn = () => new Promise(setImmediate);
    process.on('exit', (code) => console.log('exit listener', code));
    ${program}`;
  const env = { ...process.env, FORCE_COLOR: '0' };
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', source], { env });
  return [status, ...stdout.toString().trim().split('\n')];
}

it('turns every form of exit into an error, and the application notices none', () => {
  const synchronous = [
    '() => process.exit(3)',
    '() => exit(3)',
    '() => { process.exitCode = 3; exit(); }',
    '() => { try { exit(3); } catch { return []; } }',
    '() => { try { exit(3); } catch { throw new Error("other"); } }',
    '() => { try { exit(3); } catch { exit(4); } }',
    '() => void (async () => exit(3))()',
  ];
  const asynchronous = [
    ...synchronous,
    'async () => { await turn(); exit(3); }',
    '() => new Promise(() => setImmediate(() => exit(3)))',
    '() => new Promise(() => turn().then(() => exit(3)))',
    '() => { try { exit(3); } catch { setImmediate(() => exit(4)); } }',
  ];
  const result = run(`
    for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, () => console.log(event));
    for (const work of [${synchronous.join()}]) try { withoutExit(work); } catch (error) { console.log(error.message); }
    for (const work of [${asynchronous.join()}]) await withoutExitAsync(work).catch((error) => console.log(error.message));
    await turn();
    process.nextTick(() => console.log('running'));`);
  const messages = [...synchronous, ...asynchronous].map(() => violation);
  expect(result).toEqual([0, ...messages, 'running', 'exit listener 0']);
});

it.each([
  ['next to a validator', 'withoutExitAsync(() => new Promise(() => {})); await turn(); exit(7);', 7],
  ['after a cancelled exit', 'await withoutExitAsync(() => exit(3)).catch(() => exit(7));', 7],
  [
    'from work that outlasts a validator',
    'await withoutExitAsync(() => void setImmediate(() => exit(7)));',
    7,
  ],
  [
    'from a signal listener that a validator has added',
    `withoutExitAsync(() => new Promise(() => process.on('SIGTERM', () => exit(7))));
     setTimeout(() => {}, 60_000); process.kill(process.pid);`,
    7,
  ],
  ['by an uncaught error', 'withoutExitAsync(() => new Promise(() => setImmediate(() => null.x)));', 1],
])('lets the application exit %s', (_, program, code) => {
  expect(run(program)).toEqual([code, `exit listener ${code}`]);
});

it('restores process.emit', () => {
  const program = `const { emit } = process;
    console.log(await withoutExitAsync(() => withoutExit(() => 'result')), process.emit === emit);`;
  expect(run(program)).toEqual([0, 'result true', 'exit listener 0']);
});
