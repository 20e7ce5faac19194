import { Draw } from '../generated-edits/draw.js';
import { Violation } from '../generated-edits/oracle.js';
import { type ConsoleUser, noDelays } from './console-user.js';
import * as editing from './editing-actions.js';
import * as pages from './page-actions.js';
import { eventually } from './eventually.js';
import { firstReleases, Session } from './session.js';
import { type World } from './world.js';

const actions = { ...editing, ...pages };

export type ActionName = keyof typeof actions;

/** Steps of one user, and with `other`, of the second one. */
export type Sequence = readonly (ActionName | `other ${ActionName}`)[];

/** A fault needs several steps in the right order, so they are drawn in short sequences. */
const sequences: readonly Sequence[] = [
  ['openCell', 'other typeInCell', 'other leaveCell', 'leaveCell'],
  ['typeInCell', 'other typeInCell', 'other leaveCell', 'leaveCell', 'choose'],
  ['typeInCell', 'switchPage'],
  ['typeInCell', 'other extendValue', 'other switchPage', 'leaveCell', 'reload'],
  ['extendValue', 'other typeInCell', 'other leaveCell', 'switchPage'],
  ['typeLine', 'other typeInvalidLine', 'other switchPage', 'switchPage', 'other correctLine'],
  ['typeInvalidLine', 'other typeLine', 'choose', 'correctLine', 'other reload'],
  ['slowDown', 'addKey', 'other addKey', 'addKey', 'choose'],
  ['slowDown', 'typeInCell', 'leaveCell', 'typeInCell', 'other release', 'leaveCell'],
  ['openRelease', 'other typeInCell', 'other leaveCell', 'other release', 'rollBack'],
  ['typeInCell', 'other rollBack', 'leaveCell', 'choose'],
  ['switchPage', 'other typeLine', 'other release'],
];
const sequencesPerSeed = 2;
/** A failover costs as much as several seeds. */
const seedsPerFailover = 8;

export interface SeedResult {
  readonly seed: number;
  /** The actions that the pages have offered. */
  readonly performed: readonly ActionName[];
  /** The kind of the violation, and a report with the steps that led to it. */
  readonly failure?: { readonly kind: string; readonly report: string };
}

/** @param fixed replaces the drawn steps. */
export async function runSeed(world: World, seed: number, fixed?: Sequence): Promise<SeedResult> {
  const draw = new Draw(seed);
  const name = { env: draw.pick('dev', 'prod'), app: `seed-${seed}`, namespace: 'main' };
  const session = new Session(world, name, draw);
  const performed: ActionName[] = [];
  try {
    await world.createNamespace(name, firstReleases);
    await Promise.all(world.users.map((user) => user.load(session.path)));
    for (const [user, action] of drawSteps(session, seed, fixed)) {
      const at = session.steps.push(`${user.name}: ${action}`) - 1;
      if (await actions[action](session, user)) performed.push(action);
      else session.steps[at] += ' (not offered)';
      await session.checkMarks();
    }
    await saveEverything(session);
    await Promise.all(world.users.map(compareWithFreshPage));
    const crashes = world.users.flatMap((user) => user.crashes.splice(0));
    if (crashes.length > 0) throw new Violation('page-error', crashes.join('\n'));
    return { seed, performed };
  } catch (error) {
    const kind = error instanceof Violation ? error.kind : 'crash';
    const problem = error instanceof Violation ? error.message : (error as Error).stack;
    const shown = world.users.map(async (user) => `${user.name} at ${user.path}:\n${await user.shownText()}`);
    const report = [`seed ${seed}: ${problem}`, ...session.steps, ...(await Promise.all(shown))].join('\n');
    return { seed, performed, failure: { kind, report } };
  }
}

function drawSteps(
  { world, draw }: Session,
  seed: number,
  fixed: Sequence | undefined,
): readonly (readonly [ConsoleUser, ActionName])[] {
  const drawn = fixed ? [fixed] : Array.from({ length: sequencesPerSeed }, () => draw.pick(...sequences));
  const steps = drawn.flatMap((sequence) => {
    const first = draw.below(2);
    return sequence.map((step) => {
      const user = world.users[step.startsWith('other ') ? 1 - first : first]!;
      return [user, step.replace('other ', '') as ActionName] as const;
    });
  });
  if (seed % seedsPerFailover !== 0) return steps;
  return steps.toSpliced(1 + draw.below(steps.length), 0, [world.users[0]!, 'failOver']);
}

/** Lets the users finish their edits and respond to each question, until the draft has every remaining mark. */
async function saveEverything(session: Session): Promise<void> {
  const { users } = session.world;
  session.steps.push('both save everything');
  await Promise.all(users.map((user) => user.setDelays(noDelays)));
  await eventually(async () => {
    for (const user of users) {
      await editing.leaveCell(session, user);
      await editing.resubmitKey(session, user);
      const link = user.unsavedElsewhere.getByRole('link').first();
      const hasChosen = await editing.choose(session, user);
      if (!hasChosen && (await link.isVisible())) await user.click(link);
    }
    const [mark] = await session.unstoredMarks();
    if (mark !== undefined)
      throw new Violation('never-saved', `${mark.word} of ${mark.author.name} is not saved`);
    for (const { name, page, unsavedElsewhere } of users) {
      const status = page.getByRole('status', { name: 'Save status' }).filter({ hasNotText: /^Saved$/ });
      if ((await status.or(unsavedElsewhere).count()) > 0)
        throw new Violation('never-saved', `the page of ${name} still has unsaved input`);
    }
  });
}

async function compareWithFreshPage(user: ConsoleUser): Promise<void> {
  const cancel = user.page.locator('main form').getByRole('button', { name: 'Cancel' });
  if (await cancel.isVisible()) await cancel.click();
  const twin = await user.openTwin();
  try {
    await eventually(async () => {
      // Only the tab that has made an edit reports that another user has chosen to replace it.
      if (await user.button('Restore mine').first().isVisible())
        await user.click(user.button('Keep theirs').first());
      const [open, fresh] = await twin.read();
      if (open !== fresh) throw new Violation('outdated', `${user.path}\nopen:  ${open}\nfresh: ${fresh}`);
    });
  } finally {
    await twin.close();
  }
}
