import {
  type CacheStore,
  type ClientOptions,
  type ClientWarning,
  type ConclaveClient,
} from '@conclave/client';
import {
  CacheNote,
  type Ending,
  endingOf,
  InstanceChannel,
  instanceVariable,
  internal,
  type InternalConfigOptions,
  type SharedInstance,
  stepsOf,
  thisProcess,
} from '@conclave/client/internal';
import {
  appKeyFor,
  type ConnectionUrl,
  type RestartRules,
  type VariableOptions,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { basename, resolve } from 'node:path';
import { type SharedFlags } from '../connection/options.js';
import { lockExitCodes } from '../exit-codes.js';
import { reportNotExecuted } from '../supervision/invocation.js';
import { type Launch } from '../supervision/messages.js';
import { adoptExitStatus, forwardedSignals, onSignals } from '../supervision/signals.js';
import { type Terminal } from '../terminal.js';
import { Checks } from './checks.js';
import { CommandInstance } from './command-instance.js';
import { ConfigFiles } from './config-files.js';
import { Diagnostics } from './diagnostics.js';
import { type Installation } from './installation.js';
import { RejectedReleases } from './rejected-releases.js';
import { runCache } from './run-cache.js';
import { type RunFlags } from './run-flags.js';
import { systemHost } from './run-host.js';
import { planOf, type RunPlan } from './run-plan.js';

/** An unreachable store must not delay the exit. The leases then expire by themselves. */
const closeMs = 1_000;

/** How long the wrapper and a module wait for each other, in addition to the limits in the flags. */
const marginMs = 30_000;

/** Connects this process, with its flags, signals and exit status, to the instance that runs the command. */
export class ConfiguredRun {
  private readonly plan: RunPlan;
  private readonly files: ConfigFiles;
  private readonly checks: Checks;
  private readonly diagnostics: Diagnostics;
  private readonly log = (message: string): void => this.diagnostics.log(message);
  private ending: Ending | undefined;
  /** Receives the reports of SDKs in the command. */
  private channel: InstanceChannel | undefined;
  private rejections: RejectedReleases | undefined;
  private instance: CommandInstance | undefined;

  /** @throws UsageError */
  constructor(
    private readonly terminal: Terminal,
    namespaces: readonly string[],
    command: Launch['command'],
    private readonly flags: RunFlags & Pick<SharedFlags, 'user'>,
    private readonly url?: ConnectionUrl,
  ) {
    this.plan = planOf(namespaces, command, flags, terminal.environment, url);
    this.files = ConfigFiles.open(this.plan.files.map(({ path }) => path));
    this.checks = new Checks(this.plan, this.files, this.log);
    this.diagnostics = new Diagnostics(terminal, url?.token);
  }

  clientOptions(): Partial<ClientOptions> {
    const { cacheDir, startTimeout: timeout = '5s' } = this.flags;
    const onWarning = (warning: ClientWarning): void => this.diagnostics.warn(warning);
    const cache = runCache(cacheDir, onWarning);
    const identity = this.identity();
    const { app, env } = identity;
    if (this.flags.passCredentials === true && this.url !== undefined) this.openChannel(cache);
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
      // A module or the preload in the command counts them.
      countRequests: false,
      restartsApplication: this.plan.restarts,
      [internal]: {
        process: thisProcess(`run-${basename(this.plan.command[0])}`),
        command: {
          members: this.channel,
          variables: this.onlyVariables(),
          restartRules: this.restartRules(),
          hasRun: () => this.instance?.hasRun === true,
        },
      },
    };
    return { scope: 'app', onWarning, config };
  }

  /** Undefined when the command gets every key in a file. */
  private onlyVariables(): VariableOptions | undefined {
    const { files, variables } = this.plan;
    return files.every(({ format }) => format === 'dotenv') ? variables : undefined;
  }

  private restartRules(): RestartRules {
    const { files, variables, exportsVariables, restarts } = this.plan;
    return {
      paths: restarts && files.length > 0 ? ['*'] : [],
      variables: exportsVariables ? variables : undefined,
    };
  }

  /** With `--signal`, a changed file causes a reload instead. */
  private restartsFor(): RestartRules | undefined {
    const { restarts, signal } = this.plan;
    return restarts ? { ...this.restartRules(), ...(signal !== undefined && { paths: [] }) } : undefined;
  }

  private identity(): Pick<SharedInstance, 'app' | 'env' | 'instanceId' | 'labels' | 'build'> {
    const { app, env, command, variables, files, checks, restarts } = this.plan;
    const format = unwrapSingle(files.map((file) => file.format));
    const check = unwrapSingle(checks);
    const { instanceId = `${hostname()}-${process.pid}`, label: labels = {} } = this.flags;
    // Preflight checks one instance per build, so instances that validate differently need different builds.
    const setup = createHash('sha256').update(
      JSON.stringify([basename(command[0]), variables, format, check, restarts]),
    );
    return { app, env, instanceId, labels, build: `run-${setup.digest('hex').slice(0, 8)}` };
  }

  private openChannel(store: CacheStore): void {
    const { command, env, app } = this.plan;
    const id = ['rejected', basename(command[0]), env, app];
    const rejections = (this.rejections = new RejectedReleases(
      new CacheNote({ store, clock: { wall: Date.now } }, id),
    ));
    const rejected = (identities: readonly string[]): void => rejections.replace(identities);
    const failed = ({ message }: Error): void =>
      this.log(
        `warning: an SDK in the command will be a second instance (${message}); set TMPDIR to a writable folder`,
      );
    const rejoinMs = this.plan.graceMs + this.plan.settleMs + marginMs;
    const dropped = (): void =>
      this.log(
        `warning: a client in the command has not reconnected within ${rejoinMs} ms, so the instance reports without it; if the command needs longer to start, increase --settle`,
      );
    const isRestarting = (): boolean => this.instance?.installation.isChanging === true;
    try {
      const channel = (this.channel = new InstanceChannel({
        rejoinMs,
        isRestarting,
        failed,
        dropped,
        rejected,
      }));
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
      restartRules: this.restartRules(),
      restartsFor: this.restartsFor(),
      socket: channel.socket,
      counterSocket: channel.counterSocket,
      cacheDir: this.flags.cacheDir && resolve(this.flags.cacheDir),
      // A candidate is checked after the change before it has settled.
      decisionMs: plan.graceMs + plan.presumedUpMs + plan.checkTimeoutMs + marginMs,
      readsAssumesUp: true,
    };
    return { ...plan, credentials: { ...plan.credentials, [instanceVariable]: JSON.stringify(shared) } };
  }

  /** Returns the exit code. */
  async run(client: ConclaveClient): Promise<number> {
    const { files, checks, channel, diagnostics, log } = this;
    const host = systemHost(() => this.terminal.now());
    const instance = new CommandInstance(client, {
      plan: this.launchPlan(),
      files,
      checks,
      channel,
      rejections: this.rejections,
      diagnostics,
      host,
    });
    const { installation } = (this.instance = instance);
    const stopForwarding = onSignals(forwardedSignals, (signal) => installation.forward(signal));
    // Ctrl+Z would pause this process, but not the command.
    const allowSuspending = onSignals(['SIGTSTP'], () => log('cannot suspend; press Ctrl+C to stop'));
    try {
      diagnostics.checkTokenEnv(this.plan.env, this.flags.user);
      diagnostics.observe(client);
      await instance.follow();
      return await this.conclude(installation);
    } catch (error) {
      log(`${(error as Error).message}; the command is not running`);
      return lockExitCodes.failed;
    } finally {
      checks.close();
      files.close();
      channel?.close();
      stopForwarding();
      allowSuspending();
      if (this.ending === 'stopping') stepsOf(client)?.signal();
      await client.close({ drain: closeMs, crashed: this.ending === 'crashed' });
      await this.rejections?.saved();
    }
  }

  private async conclude({ child, stopping }: Installation): Promise<number> {
    const outcome = await child?.outcome;
    if (outcome?.kind === 'not-executed')
      return reportNotExecuted(this.terminal, this.plan.command, outcome.code);
    if (outcome?.kind === 'exited') {
      const code = adoptExitStatus(outcome.status);
      this.ending = endingOf(code, stopping.aborted);
      return code;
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

/** A command line without repeated flags has the same build in every version. */
function unwrapSingle<T>(values: readonly T[]): T | readonly T[] | undefined {
  return values.length > 1 ? values : values.at(0);
}
