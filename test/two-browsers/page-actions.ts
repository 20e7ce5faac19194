import { Violation } from '../generated-edits/oracle.js';
import { type ConsoleUser, noDelays } from './console-user.js';
import { type Action } from './editing-actions.js';
import { eventually } from './eventually.js';
import { type Session } from './session.js';

export const switchPage: Action = async ({ path, name: { env, app }, draw }, user) => {
  const others = [`/${env}/${app}`, `/${env}/${app}/-/release`, `/${env}/-/audit`];
  await user.visit(draw.pick(path, `${path}?view=text`, `${path}?view=history`, ...others));
  return true;
};

export const reload: Action = async (session, user) => {
  if (await user.reload(session.draw.chance(50)))
    session.discard(({ author, wasStored }) => author === user && !wasStored);
  return true;
};

export const slowDown: Action = async ({ draw }, user) => {
  await user.setDelays(draw.pick({ request: 600, response: 0 }, { request: 0, response: 600 }, noDelays));
  return true;
};

export const awaitSaves: Action = async (_, user) => {
  await user.untilIdle();
  return true;
};

export const failOver: Action = async ({ world }) => {
  await world.failOver();
  return true;
};

export const release: Action = async ({ name: { env, app } }, user) => {
  await user.visit(`/${env}/${app}/-/release`);
  if (!(await user.click(user.button(/^Release to/)))) return false;
  await user.untilIdle();
  return true;
};

export const openRelease: Action = async (session, user) => {
  await user.visit(`${session.path}/released`);
  const heading = await user.page.getByRole('heading', { level: 1, name: /^Release \d+/ }).innerText();
  session.openedReleases.set(user, Number(/\d+/.exec(heading)![0]));
  return true;
};

/** Rolls back on a release's page. That must undo the release that the user has opened, or nothing. */
export const rollBack: Action = async (session, user) => {
  if (!isOnOpenedRelease(session, user)) await openRelease(session, user);
  const opened = session.openedReleases.get(user)!;
  const before = await currentRelease(session);
  if (!(await user.click(user.button('Roll back')))) return false;
  const dialog = user.page.getByRole('dialog');
  if (await user.sees(dialog)) await user.click(dialog.getByRole('button', { name: 'Roll back' }));
  await user.untilIdle();
  if (await dialog.isVisible()) await user.page.keyboard.press('Escape');
  session.openedReleases.delete(user);
  const isUndone = (await currentRelease(session)) > before;
  if (isUndone && before !== opened)
    throw new Violation('wrong-rollback', `the page of release ${opened} has undone release ${before}`);
  return isUndone;
};

function isOnOpenedRelease({ path, openedReleases }: Session, user: ConsoleUser): boolean {
  const opened = openedReleases.get(user);
  return opened !== undefined && [`${path}/released`, `${path}/released/${opened}`].includes(user.path);
}

function currentRelease({ world, name }: Session): Promise<number> {
  return eventually(async () => Number((await world.root.namespace(name)).current!.release));
}
