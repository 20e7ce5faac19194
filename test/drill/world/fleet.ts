import { Pod, type PodContext, type PodSpec } from './pod.js';

/** Starts and replaces pods. */
export class Fleet {
  /** How long the latest start took, as a measure of the machine's speed. */
  startMs = 0;
  private readonly all: Pod[] = [];
  private isRemoved = false;

  constructor(private readonly context: PodContext) {}

  /** The pods that should run, oldest first. */
  get desired(): Pod[] {
    return this.all.filter(({ sent }) => sent === undefined);
  }

  /** Includes the pods that are stopping. */
  get running(): Pod[] {
    return this.all.filter(({ hasExited }) => !hasExited);
  }

  /** Resolves when the new pod serves. */
  async add(spec: PodSpec): Promise<void> {
    if (this.isRemoved) throw new Error('the drill has ended');
    const began = performance.now();
    const pod = new Pod(`${spec.role}-${this.all.length + 1}`, spec, this.context);
    this.all.push(pod);
    if ((await pod.readings()) === undefined) throw new Error(`${pod.name} exited during its start`);
    this.startMs = performance.now() - began;
  }

  async killAndReplace(pod: Pod): Promise<void> {
    await pod.kill();
    await this.add(pod.spec);
  }

  async remove(): Promise<void> {
    this.isRemoved = true;
    await Promise.all(this.running.map((pod) => pod.kill()));
  }
}
