import { CenterClient } from '@conclave/center-api';
import { expect, vi } from 'vitest';
import { freePorts } from '../../members/member-process.js';
import { type Command } from './command.js';
import { databasePassword, patiently, type ReferenceApp } from './reference-app.js';
import { isShownAs, releasePage, type Step, stepsOf, stepWith } from './tutorial-pages.js';

const clusterPorts = [1, 2, 3].flatMap((member) => [2379, 2380, 2381].map((port) => `${member}${port}`));
const pagePorts = ['2379', '2380', '3001', '3002', ...clusterPorts];
const instanceTerminals = ['Terminal 3', 'Terminal 4'];

/** `ReferenceApp.install` has run this block. */
const installation = /^npm install\b/m;

/** The rotation has no traffic, so a bake of a minute would show nothing more. */
const shortBake = '--bake 5s';

/** A reader is slower than the instances, so the test repeats these commands until they have caught up. */
const repeatable = /^(shop |npx conclave config (instances|check) )/m;

/** Follows the pages of the tutorial in the folder of the reference application, on free ports, within one test. */
export class TutorialReader {
  private readonly center: CenterClient;
  private readonly terminals = new Map<string, { step: Step; command: Command }>();
  private isServerStopped = false;
  private password = databasePassword;

  private constructor(
    private readonly app: ReferenceApp,
    /** By the port on the page. */
    private readonly ports: ReadonlyMap<string, string>,
  ) {
    this.center = new CenterClient({ url: this.urlOf('2379'), author: { kind: 'program', name: 'test' } });
  }

  static async of(app: ReferenceApp): Promise<TutorialReader> {
    const free = await freePorts(pagePorts.length);
    app.writeEnvFile(app.variables);
    return new TutorialReader(app, new Map(pagePorts.map((port, index) => [port, String(free[index])])));
  }

  async follow(page: string): Promise<void> {
    for (const step of await stepsOf(page)) {
      const { lang, label, code, introduction } = step;
      if (installation.test(code)) continue;
      const [, stopped] = /Ctrl\+C in terminal (\d)/.exec(introduction) ?? [];
      if (stopped !== undefined) await this.interrupt(`Terminal ${stopped}`);
      this.isServerStopped = introduction.includes('Stop the whole cluster');
      if (lang === 'sql') this.execute(code);
      else if (label === undefined) await this.run(step);
      else if (label.startsWith('Terminal ')) await this.start(step);
      else this.app.apply(step);
      if (introduction.includes('restart both instances')) await this.restartInstances();
    }
  }

  /** Sends a request that no cache can serve. */
  async expectWorkingDatabase(): Promise<void> {
    await this.run(await stepWith(releasePage, "shop '/notes/search"));
  }

  private execute(sql: string): void {
    this.app.postgresLogins.execute(sql);
    this.password = /CREATE USER .* PASSWORD '(.*?)'/.exec(sql)?.[1] ?? this.password;
  }

  /** Runs a block in the first terminal, which keeps its variables and functions. */
  private async run({ code, introduction, output }: Step): Promise<void> {
    const state = this.app.path('terminal-1');
    const script = `exec 2>&1; touch ${state}; . ${state}\n${this.localized(code)}\n{ export -p; declare -f; } > ${state}`;
    const status = Number(/exits with (\d+)/.exec(introduction)?.[1] ?? 0);
    const attempt = async (): Promise<void> => {
      const command = this.app.shell(script, this.variables());
      expect(await command.ended, `${code}\n${command.output}`).toBe(status);
      if (output !== undefined) this.expectOutput(command, output, code);
    };
    await (repeatable.test(code) ? vi.waitFor(attempt, { ...patiently, interval: 2_000 }) : attempt());
  }

  /** Runs a block in its own terminal, in place of the previous one, and waits for the output that the page shows. */
  private async start(step: Step): Promise<void> {
    const name = step.label!;
    await this.interrupt(name);
    const command = this.app.shell(this.localized(step.code), this.variables());
    this.terminals.set(name, { step, command });
    if (instanceTerminals.includes(name)) await command.url();
    if (step.output === undefined) return;
    const shown = `…\n${step.output}\n…`;
    await vi.waitFor(() => this.expectOutput(command, shown, step.code), patiently);
  }

  private expectOutput(command: Command, shown: string, code: string): void {
    const real = this.withPagePorts(command.output);
    if (!isShownAs(real, shown)) expect(real, code).toBe(shown);
  }

  /** Ctrl+C, which a terminal sends to the whole process group. */
  private async interrupt(name: string): Promise<void> {
    const { command } = this.terminals.get(name) ?? {};
    if (command === undefined) return;
    process.kill(-command.pid!, 'SIGINT');
    await command.ended;
  }

  private async restartInstances(): Promise<void> {
    await Promise.all(instanceTerminals.map((name) => this.start(this.terminals.get(name)!.step)));
    const states = async (): Promise<unknown[]> =>
      (await this.center.instances('dev', this.app.name)).map(({ phase, state }) => phase ?? state);
    await expect.poll(states, patiently).toEqual(['up-to-date', 'up-to-date']);
  }

  private variables(): NodeJS.ProcessEnv {
    return {
      CONCLAVE_URL: undefined,
      CONCLAVE_CENTER_URL: this.urlOf('2379'),
      CONCLAVE_AUTHOR: 'ana',
      // A start during an outage waits for the whole timeout, so it gets the default instead of the tests' long one.
      ...(this.isServerStopped && { CONCLAVE_START_TIMEOUT: undefined }),
    };
  }

  private urlOf(port: string): string {
    return `http://127.0.0.1:${this.ports.get(port)}`;
  }

  private localized(code: string): string {
    const urls = `--listen-client-urls=${this.urlOf('2379')} --advertise-client-urls=${this.urlOf('2379')} --listen-peer-urls=${this.urlOf('2380')}`;
    return this.app
      .withoutNpx(code)
      .replaceAll(/\b\d{4,5}\b/g, (port) => this.ports.get(port) ?? port)
      .replace('your-database-password', this.password)
      .replace('release shop/env --wait', `$& ${shortBake}`)
      .replace(/conclave server$/, `$& ${urls}`);
  }

  private withPagePorts(output: string): string {
    const onPage = new Map([...this.ports].map(([port, real]) => [real, port]));
    return output.replaceAll(/(?<=:)\d{5}\b/g, (port) => onPage.get(port) ?? port);
  }
}
