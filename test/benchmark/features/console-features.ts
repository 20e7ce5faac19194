import assert from 'node:assert/strict';
import { ConsoleTab } from './console-tab.js';
import { type Feature, type Round, type Setting } from './feature.js';
import { env, type Subject } from './site.js';

/** The CPU time of the page and of the servers together, with the assets in the browser's cache. */
function loading(name: string, path: string, textOf: (main: Subject) => string): Feature {
  const probe = async (setting: Setting): Promise<Round> => {
    const tab = await ConsoleTab.open(setting);
    return async () => {
      const servers = await setting.site.cpuOf(() => tab.load(path, textOf(setting.main)));
      const page = await tab.cpuMs();
      await tab.leave();
      return servers + page;
    };
  };
  return { name: `Console: open ${name}`, probe };
}

/** The beginning of a key, which matches fewer rows with each character. */
function typedText({ path }: Subject): string {
  return path.slice(0, 10);
}

export async function filterKeystroke(setting: Setting): Promise<Round> {
  const tab = await ConsoleTab.open(setting);
  await tab.loadTable(setting.main);
  return async () => {
    await tab.filter.fill('');
    await tab.filter.focus();
    return tab.keystrokeCpuMs(typedText(setting.main));
  };
}

export async function cellKeystroke(setting: Setting): Promise<Round> {
  const tab = await ConsoleTab.open(setting);
  await tab.loadTable(setting.main);
  return async () => {
    await tab.editFirstCell(setting.main);
    const spent = await tab.keystrokeCpuMs(typedText(setting.main));
    await tab.page.keyboard.press('Escape');
    return spent;
  };
}

/** In kilobytes. */
export async function cellSave(setting: Setting, subject: Subject): Promise<Round> {
  const { site } = setting;
  const tab = await ConsoleTab.open(setting);
  await tab.loadTable(subject);
  return async () => {
    const value = `-${site.next()}123`;
    await tab.editFirstCell(subject);
    await tab.focusedField.fill(value);
    const bytes = await tab.bytesOf(() => tab.page.keyboard.press('Enter'));
    const { draft } = await site.center.namespace(subject.id);
    assert.ok(draft?.content.includes(value), 'the console has not saved the cell');
    return bytes / 1_000;
  };
}

export const consoleFeatures: readonly Feature[] = [
  loading('the catalogue', `/${env}/-/config`, () => 'app-0'),
  loading('a table', `/${env}/shop/main`, ({ firstPath }) => firstPath),
  loading('the instances', `/${env}/-/instances`, () => 'pod-'),
  loading('the locks', `/${env}/-/locks`, () => 'invoice-'),
  loading('the audit log', `/${env}/-/audit`, () => 'benchmark'),
  {
    name: 'Console: a keystroke in the filter',
    probe: filterKeystroke,
    baseline: { name: 'in a cell', probe: cellKeystroke },
  },
];
