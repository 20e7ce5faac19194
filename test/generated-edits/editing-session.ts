import { CenterError, type NamespaceName } from '@conclave/center-api';
import { ConfigModelError } from '@conclave/config-model';
import { root } from '../../apps/center/src/testing/secret-world.js';
import {
  changedOutline,
  newOutline,
  type Outline,
  passwordOf,
  secretPathsOf,
  type Server,
  textOf,
} from './documents.js';
import { type Draw } from './draw.js';
import { type EditWorld, type State } from './edit-world.js';
import { Intentions } from './intentions.js';
import { check, checkSame, type Snapshot } from './oracle.js';

/** One seed's namespace: its last observed state, and what users have asked for. */
export class EditingSession {
  readonly intentions = new Intentions();
  readonly steps: string[] = [];
  outline: Outline;
  state!: State;

  constructor(
    readonly world: EditWorld,
    readonly id: NamespaceName,
    readonly draw: Draw,
  ) {
    this.outline = newOutline(draw);
  }

  /** Reads the new state, and returns the previous one. */
  async observe(): Promise<State> {
    const before = this.state;
    this.state = await this.world.read(this.id);
    checkOwners(this.state.draft);
    return before;
  }

  /** Sends a request. Resolves with false if it was rejected, which must change nothing. */
  async attempt(step: string, request: () => Promise<unknown>, mayFail = false): Promise<boolean> {
    this.steps.push(step.replace(/#-+\n| {9,}/, ''));
    try {
      await request();
      return true;
    } catch (error) {
      if (!(error instanceof CenterError || error instanceof ConfigModelError)) throw error;
      this.steps.push(`rejected: ${error.message}`);
      check(mayFail, `${step.split(' ')[0]}/rejected`, error.message);
      const before = await this.observe();
      checkSame(this.state.draft.leaves, before.draft.leaves, 'rejection/changes-draft');
      checkSame(this.state.current.leaves, before.current.leaves, 'rejection/changes-release');
      return false;
    }
  }

  /** Saves the next version of the whole text. */
  async saveText(): Promise<void> {
    this.outline = changedOutline(this.outline, this.draw);
    const { format, bases } = this.outline;
    const content = textOf(this.outline);
    const save = {
      content,
      format,
      extends: bases,
      encrypt: secretPathsOf(this.outline),
      seen: this.state.revision,
    };
    await this.attempt(`save [${bases.join()}]\n${content}`, () =>
      this.world.center.drafts.save(root, this.id, save),
    );
    await this.observe();
  }

  publish(without: readonly string[] = []): Promise<unknown> {
    const documents = [{ ...this.id, without }];
    const request = { env: this.id.env, documents, includeAborted: true, skipUnchanged: true };
    return this.world.center.releases.release(root, request);
  }
}

function checkOwners({ tree }: Snapshot): void {
  for (const { host, password } of (tree['servers'] ?? []) as readonly Server[]) {
    const isOwn = password === undefined || password === `secret:${passwordOf(host)}`;
    check(isOwn, 'secret/other-owner', `${host} has ${password}`);
  }
}
