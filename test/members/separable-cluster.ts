import { Balancer } from './balancer.js';
import { type ClusterPlace, freePorts, type MemberKind, MemberProcess } from './member-process.js';

/** Member processes that reach each other through relays, so that one can be cut off without root permissions. */
export class SeparableCluster {
  members: readonly MemberProcess[] = [];

  private constructor(
    private readonly kind: MemberKind,
    private readonly places: readonly ClusterPlace[],
    private readonly relays: readonly Balancer[],
  ) {}

  static async create(kind: MemberKind, size: number): Promise<SeparableCluster> {
    const ports = await freePorts(2 * size);
    const relays = await Promise.all(ports.slice(size).map((port) => Balancer.to([port])));
    const initialCluster = relays.map(({ address }, at) => `m${at + 1}=http://${address}`).join(',');
    const places = relays.map((relay, at): ClusterPlace => {
      const own = { clientPort: ports[at], peerPort: ports[size + at], advertisedPeerPort: relay.port };
      return { ...own, name: `m${at + 1}`, initialCluster, state: 'new' };
    });
    return new SeparableCluster(kind, places, relays);
  }

  get clientPorts(): readonly number[] {
    return this.places.map(({ clientPort }) => clientPort);
  }

  /** Starts all members with empty data directories. Earlier ones are killed. */
  async start(flags: readonly string[]): Promise<void> {
    await this.removeMembers();
    this.heal();
    this.members = await Promise.all(
      this.places.map((place) => MemberProcess.create(this.kind, { place, flags })),
    );
    await Promise.all(this.members.map((member) => member.start()));
  }

  /** The other members can no longer connect to the one with this client port. */
  cutOff(clientPort: number): void {
    this.relays[this.clientPorts.indexOf(clientPort)].cut();
  }

  heal(): void {
    for (const relay of this.relays) relay.restore();
  }

  async remove(): Promise<void> {
    await this.removeMembers();
    await Promise.all(this.relays.map((relay) => relay.close()));
  }

  private async removeMembers(): Promise<void> {
    await Promise.all(this.members.map((member) => member.remove()));
  }
}
