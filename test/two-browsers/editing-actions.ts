import { type Locator } from 'playwright-core';
import { type ConsoleUser } from './console-user.js';
import { type Session } from './session.js';

/** Resolves with false if the page has not offered the action. */
export type Action = (session: Session, user: ConsoleUser) => Promise<boolean>;

/** The cell that is being edited. Users only append to values, so no edit knowingly replaces a mark. */
function openCellOf({ page }: ConsoleUser): Locator {
  return page.getByRole('row').getByRole('textbox');
}

export const openCell: Action = async ({ path, draw }, user) => {
  await user.visit(path);
  if (await openCellOf(user).isVisible()) return true;
  return (
    (await user.click(user.button(`Edit ${draw.pick('a', 'a', 'a', 'note')}`))) && user.sees(openCellOf(user))
  );
};

export const typeInCell: Action = async (session, user) => {
  if (!(await openCell(session, user))) return false;
  const cell = openCellOf(user);
  const key = (await cell.getAttribute('aria-label'))!;
  await cell.press('Control+End');
  await user.page.keyboard.insertText(`-${session.mark(user, key)}`);
  return true;
};

export const leaveCell: Action = async ({ draw }, user) => {
  if (!(await openCellOf(user).isVisible())) return false;
  if (draw.chance(50)) await openCellOf(user).press('Enter');
  else await user.page.getByRole('heading', { level: 1 }).click();
  return true;
};

/** The key `group` is a map or a single value, so each of its forms would replace the other. */
export const addKey: Action = async (session, user) => {
  const { page } = user;
  await user.visit(session.path);
  const keyField = page.getByLabel('Key', { exact: true });
  const valueField = page.getByLabel('Value', { exact: true });
  if (!(await keyField.isVisible()) && !(await user.click(user.button('+ Add key')))) return false;
  // The form keeps a key that awaits a choice.
  if ((await valueField.inputValue()) !== '') return false;
  const shape = session.draw.pick('own', 'below', 'group');
  const word = session.mark(user, shape === 'own' ? '' : 'group');
  await keyField.fill({ own: `key-${word}`, below: `group.key-${word}`, group: 'group' }[shape]);
  await valueField.fill(word);
  await valueField.press('Enter');
  return true;
};

/** The form keeps a key whose question the user has left without a response. */
export const resubmitKey: Action = async (_, { page }) => {
  const valueField = page.getByLabel('Value', { exact: true });
  if (!(await valueField.isVisible()) || (await valueField.inputValue()) === '') return false;
  await valueField.press('Enter');
  return true;
};

function editorOf({ page }: ConsoleUser): Locator {
  return page.locator('.cm-content');
}

async function appendLine(
  session: Session,
  user: ConsoleUser,
  lineOf: (word: string) => string,
): Promise<boolean> {
  await user.visit(`${session.path}?view=text`);
  await editorOf(user).press('Control+End');
  await user.page.keyboard.insertText(`\n${lineOf(session.mark(user, ''))}\n`);
  return true;
}

async function extendLine(
  session: Session,
  user: ConsoleUser,
  line: RegExp,
  textOf: () => string,
): Promise<boolean> {
  await user.visit(`${session.path}?view=text`);
  await editorOf(user).waitFor();
  const found = editorOf(user).locator('.cm-line').filter({ hasText: line }).first();
  if ((await found.count()) === 0 || !(await user.click(found))) return false;
  await user.page.keyboard.press('End');
  await user.page.keyboard.insertText(textOf());
  return true;
}

export const typeLine: Action = (session, user) =>
  appendLine(session, user, (word) => `key-${word}: ${word}`);

export const typeInvalidLine: Action = (session, user) => appendLine(session, user, (word) => `key-${word}`);

export const correctLine: Action = (session, user) => extendLine(session, user, /^key-\w+$/, () => ': done');

export const extendValue: Action = (session, user) =>
  extendLine(session, user, /^a: /, () => `-${session.mark(user, 'a')}`);

/** Responds to one question of the open page. A choice can discard only what its question shows. */
export const choose: Action = async (session, user) => {
  const label = session.draw.pick(/^(Save mine|Keep mine|Replace)$/, /^(Keep theirs|Take theirs|Replace)$/);
  const button = user
    .button(label)
    .or(user.button(/^Discard my (edit|text)$/))
    .first();
  if (!(await button.isVisible())) return false;
  // Reading and clicking at once ensures that the user has seen this very question.
  const [choice, question] = await button.evaluateAll((buttons) => {
    const [element] = buttons;
    if (element === undefined || element.matches(':disabled, [aria-disabled=true]')) return [];
    const texts = [element.textContent, element.closest('[role=group], section, [role=alert]').textContent];
    element.click();
    return texts as string[];
  });
  if (choice === undefined || question === undefined) return false;
  session.steps.push(`  ${choice}: ${question}`);
  session.discard(({ word, author, key, wasStored }) => {
    const isOwnInput = author === user && !wasStored;
    // This question names keys, and the key `group` does not contain its mark.
    if (choice === 'Replace')
      return key === 'group' && (question.includes(word) || !question.includes('key-'));
    // That question reports a loss that has already happened.
    if (question.includes('Restore mine')) return false;
    if (choice === 'Discard my text') return isOwnInput;
    return question.includes(word) && !(choice === 'Save mine' && isOwnInput);
  });
  return true;
};
