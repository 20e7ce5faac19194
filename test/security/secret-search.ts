import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { WebhookReceiver } from '../../apps/center/src/testing/webhook-receiver.js';
import { CliRun } from '../behavior/run-cli.js';
import { CenterFixture } from '../e2e/center/center-fixture.js';
import { conclaveProgram } from '../members/member-process.js';
import { digestOf } from './quoting/quote.js';

export const media = ['store', 'files', 'responses', 'webhooks', 'logs', 'commands'] as const;
type Medium = (typeof media)[number];

/** Validators truncate what they quote, so this many consecutive characters count. */
const fragmentLength = 8;

/** A member with its config center and some processes. It records everything that they store, send and print. */
export class SecretSearch {
  readonly folder = mkdtempSync(join(tmpdir(), 'conclave-search-'));
  readonly center: CenterClient;
  /** The variables of all later processes. */
  readonly environment: NodeJS.ProcessEnv;
  private readonly recorded: { readonly medium: Medium; text: string }[] = [];
  private readonly children = new Map<ChildProcess, Promise<unknown>>();

  private constructor(
    readonly fixture: CenterFixture,
    readonly receiver: WebhookReceiver,
  ) {
    const { url, member } = fixture;
    this.center = new CenterClient({ url, author: { kind: 'person', name: 'Ann' }, fetch: this.fetch });
    this.environment = {
      PATH: process.env['PATH'],
      XDG_CACHE_HOME: join(this.folder, 'cache'),
      XDG_CONFIG_HOME: join(this.folder, 'config'),
      CONCLAVE_START_TIMEOUT: '60s',
      QUOTES_FILE: join(this.folder, 'quotes'),
    };
    writeFileSync(join(this.folder, 'quotes'), '');
    mkdirSync(join(this.folder, 'cache'), { mode: 0o700 });
    const log = this.record('logs', member.output);
    member.onOutput = (chunk) => void (log.text += chunk.toString());
    // A watch also sees the rows that are overwritten or deleted later.
    fixture
      .client()
      .watch.events('', { prefix: true, fromRevision: 1n })
      .subscribe(({ changes }) => {
        for (const each of changes)
          this.record(
            'store',
            `${each.key} ${each.type === 'put' ? Buffer.from(each.value).toString() : ''}`,
          );
      });
  }

  static async start(): Promise<SecretSearch> {
    return new SecretSearch(await CenterFixture.start('conclave'), await WebhookReceiver.start());
  }

  readonly fetch: typeof fetch = async (...request) => {
    const response = await fetch(...request);
    this.record('responses', await response.clone().text());
    return response;
  };

  /** Runs `conclave config` in this process. */
  async config(
    words: string,
    author = 'Ann',
    variables: NodeJS.ProcessEnv = {},
  ): Promise<{ code: unknown; text: string }> {
    const environment = { CONCLAVE_CENTER_URL: this.fixture.url, CONCLAVE_AUTHOR: author, ...variables };
    const run = new CliRun(['config', ...words.split(' ')], { environment, fetch: this.fetch });
    return { code: await run.exitCode, text: this.record('commands', run.printed()).text };
  }

  /** For a command that sees cleartext, which a library could print without the CLI's terminal. */
  configProcess(words: string, input = ''): Promise<{ code: unknown; text: string }> {
    const variables = { CONCLAVE_CENTER_URL: this.fixture.url, CONCLAVE_AUTHOR: 'Ann' };
    const args = [conclaveProgram, 'config', ...words.split(' ')];
    return this.node('commands', 'cli', args, { ...variables, CONCLAVE_URL: undefined }, input);
  }

  /** Starts Node.js, and resolves when it has exited. @param role names the process in its quotes. */
  async node(
    medium: 'logs' | 'commands',
    role: string,
    args: readonly string[],
    variables: NodeJS.ProcessEnv = {},
    input = '',
  ): Promise<{ code: unknown; text: string }> {
    const env = { ...this.environment, QUOTES_ROLE: role, ...variables };
    const child = spawn(process.execPath, args, { cwd: this.folder, env });
    const output = this.record(medium, '');
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (output.text += chunk.toString()));
    child.stdin.on('error', () => undefined).end(input);
    const closed = once(child, 'close') as Promise<unknown[]>;
    this.children.set(child, closed);
    return { code: (await closed)[0], text: output.text };
  }

  /** The validators that have quoted a value, as `role kind`. */
  quotersOf(value: string): readonly string[] {
    const lines = readFileSync(join(this.folder, 'quotes'), 'utf8').split('\n');
    const suffix = ` ${digestOf(value)}`;
    return [
      ...new Set(lines.flatMap((line) => (line.endsWith(suffix) ? line.slice(0, -suffix.length) : []))),
    ];
  }

  /** Each place that has a fragment of the value, or its base64 or hex form, with the text around it. */
  find(value: string): readonly { readonly medium: Medium; readonly excerpt: string }[] {
    const fragments = Array.from({ length: value.length - fragmentLength + 1 }, (_, at) =>
      value.slice(at, at + fragmentLength),
    );
    const encoded = (['base64url', 'hex'] as const).map((form) => Buffer.from(value).toString(form));
    const pattern = new RegExp([...fragments, ...encoded].join('|'), 'i');
    const texts = [
      ...this.recorded,
      ...this.receiver.messages.map(({ body }) => ({ medium: 'webhooks' as const, text: body })),
      ...this.files().map((text) => ({ medium: 'files' as const, text })),
    ];
    return texts.flatMap(({ medium, text }) => {
      const at = text.search(pattern);
      return at < 0 ? [] : { medium, excerpt: text.slice(Math.max(0, at - 200), at + 100) };
    });
  }

  async stopProcesses(): Promise<void> {
    for (const child of this.children.keys()) child.kill();
    await Promise.all(this.children.values());
  }

  async end(): Promise<void> {
    await this.stopProcesses();
    this.receiver.close();
    await this.fixture.end();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** The data directory with the center's index, and the instances' caches. */
  private files(): readonly string[] {
    return [this.fixture.member.dataDirectory, join(this.folder, 'cache')]
      .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'));
  }

  private record(medium: Medium, text: string): { text: string } {
    const entry = { medium, text };
    this.recorded.push(entry);
    return entry;
  }
}
