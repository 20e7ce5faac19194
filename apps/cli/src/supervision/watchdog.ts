// The entry point of the watchdog process. It is the command's parent, so no command runs without a deadline.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { disableDebugSignal } from './debug-signal.js';
import {
  type Launch,
  type Outcome,
  type SignalTarget,
  type WatchdogReport,
  type WatchdogRequest,
} from './messages.js';
import { watchdogTitle } from './nested-sessions.js';
import { ProcessSession } from './process-session.js';
import { readProcess } from './process-table.js';
import { exitSignals, forwardedSignals, onSignals } from './signals.js';
import { msUntilStop } from './stop-schedule.js';

/** Processes that outlive the command by this long are reported. */
const lingerMs = 1_000;

class RunningCommand {
  private stopTimer: NodeJS.Timeout | undefined;
  private deadline = Infinity;
  private hasLeaderExited = false;

  constructor(
    private readonly leader: ChildProcess,
    private readonly session: ProcessSession,
    private readonly graceMs: number,
    private readonly stopsLeftovers: boolean,
  ) {}

  extend(deadline: number): void {
    this.deadline = deadline;
    clearTimeout(this.stopTimer);
    if (deadline === Infinity) return;
    this.stopTimer = setTimeout(() => this.stop(), msUntilStop(deadline, this.graceMs));
  }

  signal(signal: NodeJS.Signals, target: SignalTarget): void {
    if (target === 'leader') return void this.leader.kill(signal);
    // SIGUSR1 would kill a tool such as `timeout`, which does not expect it.
    if (!exitSignals.includes(signal)) return void this.session.signalGroup(signal);
    // A shell's background jobs ignore SIGINT, so Ctrl+C alone could not end the wait for them.
    this.session.requestExit(signal === 'SIGINT' && this.hasLeaderExited ? 'SIGTERM' : signal);
  }

  stop(): void {
    this.session.stop(this.graceMs, this.deadline);
  }

  async outcome(): Promise<Outcome> {
    const [code, signal] = (await once(this.leader, 'exit')) as [number, null] | [null, NodeJS.Signals];
    this.hasLeaderExited = true;
    const status = signal === null ? { code } : { signal };
    if (this.stopsLeftovers && !this.session.isStopping) {
      report({ kind: 'lingering', sessionId: this.session.id });
      this.stop();
      await this.session.exited();
      return { kind: 'exited', status };
    }
    const notice = setTimeout(() => {
      if (!this.session.isStopping) report({ kind: 'lingering', sessionId: this.session.id });
    }, lingerMs);
    await this.session.exited();
    clearTimeout(notice);
    if (this.session.isStopping) return { kind: 'stopped' };
    return { kind: 'exited', status };
  }
}

const wrapperSession = readProcess(process.ppid)?.sessionId;
let running: RunningCommand | undefined;

/** The callback also receives the error of a closed channel, which `disconnect` already handles. */
function report(message: WatchdogReport, sent: () => void = () => undefined): void {
  process.send?.(message, sent);
}

async function run(launch: Launch): Promise<Outcome> {
  const { command, environment, graceMs, deadline = Infinity, stopsLeftovers = false } = launch;
  const [file, ...words] = command;
  if (msUntilStop(deadline, graceMs) === 0) return { kind: 'too-late' };
  let leader: ChildProcess;
  try {
    leader = spawn(file, words, { env: environment, stdio: 'inherit', detached: true });
    // Node.js throws some spawn errors and emits the others.
    if (leader.pid === undefined) throw ((await once(leader, 'error')) as [Error])[0];
  } catch (error) {
    return { kind: 'not-executed', code: (error as NodeJS.ErrnoException).code ?? String(error) };
  }
  // First, because the supervisor cannot stop the command until it has this report.
  report({ kind: 'started', sessionId: leader.pid });
  process.title = watchdogTitle({ wrapper: wrapperSession, command: leader.pid });
  running = new RunningCommand(leader, new ProcessSession(leader.pid), graceMs, stopsLeftovers);
  running.extend(deadline);
  return running.outcome();
}

function handle(request: WatchdogRequest): void {
  switch (request.kind) {
    case 'launch':
      void run(request.launch).then((outcome) => report({ kind: 'finished', outcome }, () => process.exit()));
      return;
    case 'extend':
      return running?.extend(request.deadline);
    case 'signal':
      return running?.signal(request.signal, request.target);
    case 'stop':
      return running?.stop();
  }
}

process.title = watchdogTitle({ wrapper: wrapperSession });
// A service manager signals every process of a unit. The watchdog must outlive the command.
onSignals(forwardedSignals, () => undefined);
process.on('message', handle);
process.on('disconnect', () => running?.stop());
void disableDebugSignal().then(() => report({ kind: 'ready' }));
