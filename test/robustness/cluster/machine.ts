import { type MemberKind, type MemberProcessOptions } from '../../members/member-process.js';
import { canShiftClocks, ShiftedClock } from '../clocks/shifted-clock.js';
import { canMount, SmallDisk } from '../storage-faults/small-disk.js';
import { tracedEnvironment } from '../storage-faults/tracer.js';
import { type MemberNetwork, type NetworkPlace } from './member-network.js';
import { canMakeNamespaces, NamespaceNetwork } from './namespace-network.js';
import { PeerNetwork } from './peer-network.js';

/** The kind of machines on which a cluster runs. */
export interface Surroundings {
  /** The network between members: a proxy for every link, or a network namespace for every member. */
  readonly network: MemberNetwork['kind'];
  /** True when every member has its own small file system, which can be filled. */
  readonly hasSmallDisks: boolean;
}

export const plainSurroundings: Surroundings = { network: 'links', hasSmallDisks: false };

const megabytes = 384;

/** True when this machine can provide these surroundings. */
export async function isPossible({ network, hasSmallDisks }: Surroundings): Promise<boolean> {
  if (hasSmallDisks && !canMount()) return false;
  return network === 'links' || canMakeNamespaces();
}

/** @param pids Returns the running processes of the members, by name. */
export function createNetwork(
  kind: MemberNetwork['kind'],
  pids: () => ReadonlyMap<string, number>,
): Promise<MemberNetwork> {
  return kind === 'links' ? Promise.resolve(new PeerNetwork(pids)) : NamespaceNetwork.create();
}

/** The machine of one member: its place in the network, its disk and its wall clock. */
export class Machine {
  readonly disk: SmallDisk | undefined;
  /** Undefined when the clock cannot be shifted here. */
  readonly clock: ShiftedClock | undefined;

  constructor(
    private readonly kind: MemberKind,
    private readonly place: NetworkPlace,
    { hasSmallDisks }: Surroundings,
  ) {
    this.disk = hasSmallDisks ? new SmallDisk(megabytes) : undefined;
    this.clock = kind === 'conclave' && canShiftClocks() ? new ShiftedClock() : undefined;
  }

  get options(): MemberProcessOptions {
    const { place, disk, clock } = this;
    const wrapper = [...place.wrapper, ...(disk?.wrapper ?? [])];
    const environment = { ...tracedEnvironment, ...clock?.environment };
    // In a network namespace, a member listens beyond loopback, and the test's clients have no credentials.
    const flags = this.kind === 'conclave' ? ['--require-auth=false'] : [];
    return { wrapper, environment, flags, ...(disk && { directory: disk.directory }) };
  }

  remove(): void {
    this.disk?.remove();
    this.clock?.remove();
  }
}
