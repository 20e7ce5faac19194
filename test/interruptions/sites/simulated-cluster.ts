import { newestCommandFormat } from '../../../apps/server/src/engine/apply/command.js';
import { type Engine } from '../../../apps/server/src/engine/engine.js';
import { type PeerMessage } from '../../../apps/server/src/engine/replica/peer-message.js';
import { NoPeers, type PeerTransport } from '../../../apps/server/src/engine/replica/peer-transport.js';
import { optionsOf, startEngine, structuredCopy } from '../../product-simulator/world/store.js';
import { type Time } from '../../product-simulator/world/time.js';
import { type Fate } from '../../simulator/world/fate.js';

const shortIntervals = { authTokenTtlSeconds: 10, watchProgressIntervalMs: 20_000 } as const;

/** Members of the production engine in simulated time, one of which can be cut off from the others. */
export class SimulatedCluster {
  members: readonly Engine[] = [];
  cutOff: Engine | undefined;
  private readonly transports: PeerTransport[] = [];

  constructor(private readonly time: Time) {}

  async start(count: number, clusterId: bigint, fate: Fate, generation: number): Promise<void> {
    const starting = Array.from({ length: count }, (_, at) => {
      const options = { ...optionsOf(at, count), ...shortIntervals, clusterId };
      return startEngine(options, this.time, fate.draw('member', at, generation), this.addTransport());
    });
    const members = await this.time.complete(Promise.all(starting));
    if (members === undefined) throw new Error('the cluster did not start');
    this.members = members;
  }

  async stop(): Promise<void> {
    await this.time.complete(Promise.all(this.members.map((member) => member.close())));
  }

  private addTransport(): PeerTransport {
    const transport = Object.assign(new NoPeers(), {
      commandFormatOf: () => newestCommandFormat,
      send: (messages: readonly PeerMessage[]) => messages.forEach((message) => this.deliver(message)),
    });
    this.transports.push(transport);
    return transport;
  }

  private deliver(message: PeerMessage): void {
    const cutOff = this.cutOff?.state.memberId;
    if (message.from === cutOff || message.to === cutOff) return;
    const copy = structuredCopy(message);
    this.time.after(0, () => this.transports[Number(message.to) - 1].onMessage?.(copy));
  }
}
