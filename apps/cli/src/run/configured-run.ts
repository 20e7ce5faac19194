import {
  type ClientOptions,
  type ClientWarning,
  type ConclaveClient,
  type DocumentView,
} from '@conclave/client';
import {
  identityOf,
  InstanceChannel,
  instanceVariable,
  internal,
  type InternalConfigOptions,
  internalsOf,
  isReady,
  type SharedInstance,
} from '@conclave/client/internal';
import {
  appKeyFor,
  type ConnectionUrl,
  formatRef,
  parseRef,
  type VariableOptions,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { basename, resolve } from 'node:path';
import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import { type SharedFlags } from '../connection/options.js';
import { lockExitCodes } from '../exit-codes.js';
import { reportNotExecuted } from '../supervision/invocation.js';
import { type Launch } from '../supervision/messages.js';
import { adoptExitStatus, forwardedSignals, onSignals } from '../supervision/signals.js';
import { type Terminal } from '../terminal.js';
import { Checks } from './checks.js';
import { hasSucceeded } from './child.js';
import { ConfigFile } from './config-file.js';
import { Diagnostics } from './diagnostics.js';
import { Installation } from './installation.js';
import { ReleaseFollower } from './release-follower.js';
import { render, type Rendering } from './rendering.js';
import { RestartGate } from './restart-gate.js';
import { RestartRecord } from './restart-record.js';
import { RestartTurns } from './restart-turns.js';
import { runCache } from './run-cache.js';
import { type RunFlags } from './run-flags.js';
import { planOf, type RunPlan } from './run-plan.js';
import { untilUp } from './start-watch.js';

type Documents = ReadonlyMap<string, DocumentView>;

/** The longest timer. Checks and restarts have their own limits, and a pending release has none. */
const validatorTimeoutMs = 2 ** 31 - 1;

/** An unreachable store must not delay the exit. The leases then expire by themselves. */
const closeMs = 1_000;

/** How long the wrapper and a module wait for each other, in addition to the limits in the flags. */
const marginMs = 30_000;

const wait = (ms: number, signal: AbortSignal): Promise<void> => delay(ms, undefined, { signal });

/** Connects the SDK, this process's signals and the command. */
export class ConfiguredRun {
  private readonly plan: RunPlan;
  private readonly file: ConfigFile | undefined;
  private readonly checks: Checks;
  private readonly diagnostics: Diagnostics;
  private readonly log = (message: string): void => this.diagnostics.log(message);
  private hasCrashed = false;
  /** Receives the reports of SDKs in the command. */
  private channel: InstanceChannel | undefined;
  private installation: Installation | undefined;

  /** @throws UsageError */
  constructor(
    private readonly terminal: Terminal,
    namespaces: readonly string[],
    command: Launch['command'],
    private readonly flags: RunFlags & Pick<SharedFlags, 'user'>,
    private readonly url?: ConnectionUrl,
  ) {
    this.plan = planOf(namespaces, command, flags, terminal.environment, url);
    this.file = this.plan.file === undefined ? undefined : ConfigFile.open(this.plan.file);
    this.checks = new Checks(this.plan, this.file, this.log);
    this.diagnostics = new Diagnostics(terminal, url?.token);
  }

  clientOptions(): Partial<ClientOptions> {
    const { cacheDir, startTimeout: timeout = '5s' } = this.flags;
    const onWarning = (warning: ClientWarning): void => this.diagnostics.warn(warning);
    const cache = runCache(cacheDir, onWarning);
    const identity = this.identity();
    const { app, env } = identity;
    if (this.flags.passCredentials === true && this.url !== undefined) this.openChannel();
    const { environment } = this.terminal;
    const appKey = this.url && appKeyFor(this.url, { app, env });
    const key = appKey === undefined ? {} : { appKey };
    const config: InternalConfigOptions = {
      ...identity,
      ...key,
      cache,
      environment,
      start: { timeout },
      report: true,
      restartsApplication: this.plan.restarts,
      [internal]: { ...(this.channel && { members: this.channel }), variables: this.onlyVariables() },
    };
    return { scope: 'app', onWarning, config };
  }

  /** Undefined when the command gets every key in a file. */
  private onlyVariables(): VariableOptions | undefined {
    const { file, format, variables } = this.plan;
    return file === undefined || format === 'dotenv' ? variables : undefined;
  }

  private identity(): Pick<SharedInstance, 'app' | 'env' | 'instanceId' | 'labels' | 'build'> {
    const { app, env, command, variables, format, check, restarts } = this.plan;
    const { instanceId = `${hostname()}-${process.pid}`, label: labels = {} } = this.flags;
    // Preflight asks two instances per build, so instances that validate differently need different builds.
    const setup = createHash('sha256').update(
      JSON.stringify([basename(command[0]), variables, format, check, restarts]),
    );
    return { app, env, instanceId, labels, build: `run-${setup.digest('hex').slice(0, 8)}` };
  }

  private openChannel(): void {
    const failed = ({ message }: Error): void =>
      this.log(
        `warning: an SDK in the command will be a second instance (${message}); set TMPDIR to a writable folder`,
      );
    const rejoinMs = this.plan.graceMs + this.plan.settleMs + marginMs;
    const dropped = (): void =>
      this.log(
        `warning: a ConclaveModule in the command has not reconnected within ${rejoinMs} ms, so the instance reports without it; if the command needs longer to start, increase --settle`,
      );
    const isRestarting = (): boolean => this.installation?.isChanging === true;
    try {
      const channel = (this.channel = new InstanceChannel({ rejoinMs, isRestarting, failed, dropped }));
      // The client may fail to start, and then `run` is not called.
      process.once('exit', () => channel.close());
    } catch (error) {
      failed(error as Error);
    }
  }

  /** The plan, with the variable that makes an SDK in the command a part of this instance. */
  private launchPlan(): RunPlan {
    const { plan, channel } = this;
    if (channel === undefined) return plan;
    const shared: SharedInstance = {
      ...this.identity(),
      namespaces: plan.namespaces,
      variables: this.onlyVariables(),
      socket: channel.socket,
      cacheDir: this.flags.cacheDir && resolve(this.flags.cacheDir),
      // A candidate is checked after the change before it has settled.
      decisionMs: plan.graceMs + plan.presumedUpMs + plan.checkTimeoutMs + marginMs,
    };
    return { ...plan, credentials: { ...plan.credentials, [instanceVariable]: JSON.stringify(shared) } };
  }

  /** Returns the exit code. */
  async run(client: ConclaveClient): Promise<number> {
    const { plan, checks, log } = this;
    const installation = new Installation(this.launchPlan(), this.file, () => follower.reconcileSoon());
    this.installation = installation;
    const { outcomes } = internalsOf(client.config)!;
    const turns = this.turns(client);
    const follower = new ReleaseFollower({
      ...{ plan, installation, checks, log, turns },
      awaitUp: (rendering, signal) => this.awaitUp(rendering, signal),
      onRestart: (state) => void (outcomes.restart = state),
    });
    void this.confirmFirstStart(client, installation, turns);
    installation.stopping.addEventListener('abort', () => {
      client.config.announceStop();
      follower.reconcileSoon();
    });
    const stopForwarding = onSignals(forwardedSignals, (signal) => installation.forward(signal));
    // Ctrl+Z would pause this process, but not the command.
    const allowSuspending = onSignals(['SIGTSTP'], () => log('cannot suspend; press Ctrl+C to stop'));
    try {
      this.follow(client, installation, follower);
      await follower.finished;
      return await this.conclude(installation);
    } catch (error) {
      log(`${(error as Error).message}; the command is not running`);
      return lockExitCodes.failed;
    } finally {
      checks.close();
      this.file?.close();
      this.channel?.close();
      stopForwarding();
      allowSuspending();
      await client.close({ drain: closeMs, crashed: this.hasCrashed });
    }
  }

  private follow(client: ConclaveClient, installation: Installation, follower: ReleaseFollower): void {
    const { config } = client;
    const { namespaces } = this.plan;
    this.diagnostics.checkTokenEnv(this.plan.env, this.flags.user);
    this.diagnostics.checkSchema(this.plan.check);
    this.diagnostics.observe(client);
    config.addValidator(
      async (documents, { purpose, signal }) => {
        if (purpose === 'preflight')
          return this.checks.validate(this.render(documents), installation.current, signal);
        return this.diagnostics.remember(await this.propose(follower, documents, signal));
      },
      { timeout: validatorTimeoutMs, countsAsCheck: this.plan.check !== undefined },
    );
    for (const namespace of namespaces) config.document$(namespace).subscribe();
    let removeHealthCheck = this.addHealthCheck(client, installation);
    config.snapshot$().subscribe((documents) => {
      this.channel?.announce({ current: [...documents.values()].map(identityOf) });
      // A new check has no result yet, so an applied release is not reported with the health of its predecessor.
      removeHealthCheck();
      removeHealthCheck = this.addHealthCheck(client, installation);
      try {
        const rendering = this.render(documents);
        follower.accept(rendering);
        if (follower.takeRestart(rendering)) internalsOf(config)?.outcomes.restarted();
      } catch {
        // The validator or the status has the reason.
        follower.accept('none');
      }
    });
  }

  /** A module in the command waits for the result of the checks, which is known before any restart. */
  private async propose(
    follower: ReleaseFollower,
    documents: Documents,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const views = [...documents.values()].map(identityOf);
    const checked = (hasPassed: boolean): void => {
      if (!signal.aborted)
        this.channel?.announce(hasPassed ? { passed: views, rejected: [] } : { rejected: views });
    };
    try {
      return await follower.propose(this.render(documents), signal, checked);
    } catch (error) {
      checked(false);
      return [(error as Error).message];
    }
  }

  private addHealthCheck({ config }: ConclaveClient, installation: Installation): () => void {
    const { health } = this.plan;
    if (health === undefined) return () => undefined;
    return config.addHealthCheck(() => {
      const { current, isChanging } = installation;
      return current === undefined || isChanging || this.checks.health(health, current);
    });
  }

  private render(documents: Documents): Rendering {
    const { app, namespaces } = this.plan;
    const views = namespaces.map((name) => {
      const ref = parseRef(name);
      // The SDK omits the instance's own app from names.
      const view = documents.get(ref.app === app ? ref.namespace : formatRef(ref));
      if (view === undefined) throw new Error(`the command also needs ${name}, which is unavailable`);
      return view;
    });
    return { ...render(this.plan, views), live: this.channel?.liveVariables ?? [] };
  }

  /** Call it after `--settle`. */
  private awaitUp(rendering: Rendering, signal: AbortSignal): Promise<string | undefined> {
    const { health, settleMs: elapsedMs, presumedUpMs: presumedMs } = this.plan;
    const check = health === undefined ? undefined : () => this.checks.health(health, rendering);
    const modules = (): readonly boolean[] => this.channel?.all.map(isReady) ?? [];
    const now = (): number => this.terminal.now();
    return untilUp({ elapsedMs, presumedMs, health: check, modules, now, wait }, signal);
  }

  /** A first start is accepted after `--settle`, because it has nothing to return to. It counts once it is up. */
  private async confirmFirstStart(
    client: ConclaveClient,
    installation: Installation,
    turns: RestartGate,
  ): Promise<void> {
    const { child, rendering, failure } = await installation.firstStart;
    if (!this.plan.isService || (await failure) !== undefined) return;
    if ((await this.awaitUp(rendering, child.exited)) !== undefined || !child.isRunning) return;
    // The SDK processes the verdict first.
    await setImmediate();
    internalsOf(client.config)?.outcomes.started();
    if (this.plan.restarts) await turns.report(rendering.id, 'started');
  }

  private turns(client: ConclaveClient): RestartGate {
    const { command, staggerMs, awaitsConfirmation } = this.plan;
    const turns = new RestartTurns({
      mutex: client.locks.mutex(`conclave-run/${basename(command[0])}`),
      staggerMs,
      random: Math.random,
      now: () => this.terminal.now(),
      wait,
    });
    const record = new RestartRecord(client, this.plan);
    return new RestartGate({ record, turns, awaitsConfirmation, log: this.log, wait });
  }

  private async conclude({ child, stopping, failure }: Installation): Promise<number> {
    const outcome = await child?.outcome;
    if (outcome?.kind === 'not-executed')
      return reportNotExecuted(this.terminal, this.plan.command, outcome.code);
    if (outcome?.kind === 'exited') {
      this.hasCrashed = !stopping.aborted && !hasSucceeded(outcome) && (await failure) === undefined;
      return adoptExitStatus(outcome.status);
    }
    if (stopping.aborted) return adoptExitStatus({ signal: stopping.reason as NodeJS.Signals });
    this.log(
      outcome === undefined
        ? `the command was not started: ${this.diagnostics.explainMissingStart()}`
        : 'the watchdog process died; check that the command has stopped before you start it again',
    );
    return lockExitCodes.failed;
  }
}
