import { type GrpcServer, type ServerStats } from '@conclave/grpc';
import { type Engine } from '../engine/engine.js';
import { type ServerLogger } from '../logging/server-logger.js';
import { type MemberMonitor } from '../monitoring/member-monitor.js';
import { type NodePlatform } from './node-platform.js';

/** How long running requests may take when the server stops. */
export const drainGraceMs = 5_000;
/** That time ends this long after the stop began, at the latest, because the process kills itself after 30 s. */
const lastGraceMs = 27_000;

export interface DrainParts {
  readonly grpc: Pick<GrpcServer, 'drainGradually' | 'stats'>;
  readonly engine: Pick<Engine, 'state' | 'prepareMoves'>;
  readonly monitor: Pick<MemberMonitor, 'loads'>;
  readonly clock: NodePlatform['clock'];
  readonly logger: Pick<ServerLogger, 'info'>;
}

/** What a stopping member does for its clients. Create it when the stop begins. */
export class ClientDrain {
  private readonly latestEnd: number;

  constructor(private readonly parts: DrainParts) {
    this.latestEnd = parts.clock.now() + lastGraceMs;
  }

  async moveClients(): Promise<void> {
    const { grpc, engine, monitor, logger } = this.parts;
    const hasAlternative = (): boolean => ![0n, engine.state.memberId].includes(engine.state.leader());
    const prepare = async (clients: number): Promise<void> => {
      await engine.prepareMoves();
      if (hasAlternative()) logger.info('moving clients to the other members', { clients });
    };
    const { moved, remaining } = await grpc.drainGradually({
      prepare,
      loads: () => monitor.loads(),
      hasAlternative,
    });
    if (moved > 0) logger.info('moved clients; the remaining ones must reconnect', { moved, remaining });
  }

  /** Waits for running unary calls, within a time limit. Streams end later, with the engine. */
  async unaryCallsDone(): Promise<void> {
    const { clock, grpc } = this.parts;
    const deadline = Math.min(clock.now() + drainGraceMs, this.latestEnd);
    while (unaryCallsInFlight(grpc.stats) > 0 && clock.now() < deadline) {
      await new Promise<void>((resolve) => void clock.after(5, resolve));
    }
  }
}

function unaryCallsInFlight(stats: ServerStats): number {
  let inFlight = 0;
  for (const { kind, started, handledByCode } of stats.methods.values()) {
    if (kind === 'unary') inFlight += started - handledByCode.reduce((sum, count) => sum + count, 0);
  }
  return inFlight;
}
