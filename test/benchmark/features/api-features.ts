import assert from 'node:assert/strict';
import { parse } from 'yaml';
import { type Feature, type Round, type Setting } from './feature.js';
import { formats, shapes } from './generated-document.js';
import { usual } from './site-content.js';
import { env, type Site, type Subject } from './site.js';

/** A single read is too short for the noise of an idle member. */
const readsPerRound = 5;

function reading(name: string, read: (setting: Setting) => Promise<unknown>): Feature {
  const probe =
    (setting: Setting): Round =>
    async () => {
      const spent = await setting.site.cpuOf(async () => {
        for (let count = 0; count < readsPerRound; count += 1) await read(setting);
      });
      return spent / readsPerRound;
    };
  return { name: `API: ${name}`, probe };
}

/** @param prepare runs before each round, and is not measured. */
function writing(
  name: string,
  prepare: (site: Site, main: Subject) => Promise<unknown>,
  write: (site: Site, main: Subject) => Promise<unknown>,
): Feature {
  const probe =
    ({ site, main }: Setting): Round =>
    async () => {
      await prepare(site, main);
      return site.cpuOf(() => write(site, main));
    };
  return { name: `API: ${name}`, probe };
}

/** Saves a text as a draft, and discards it afterwards. Each round's text is new, so no cache has it. */
export function saveRound(site: Site, { id }: Subject, content: string, isValid = true): Round {
  return async () => {
    const text = content + '\n'.repeat(site.next() % 1_000);
    let revision = '0';
    const spent = await site.cpuOf(async () => {
      const draft = await site.center.saveDraft(id, { content: text, seen: '0' });
      assert.equal(draft.problem === undefined, isValid, draft.problem);
      ({ revision } = draft);
    });
    await site.center.discardDraft(id, revision);
    return spent;
  };
}

export async function releaseEdit(site: Site, subject: Subject): Promise<number> {
  const value = await site.edit(subject);
  await site.release([subject.id]);
  return value;
}

const peers = {
  yaml: { name: "npm's yaml parses it", parse: (text: string): unknown => parse(text) },
  json: { name: 'JSON.parse', parse: (text: string): unknown => JSON.parse(text) },
};

const savingFeatures = formats.flatMap((format) =>
  shapes.map((shape): Feature => {
    const peer = format === 'properties' ? undefined : peers[format];
    const baseline = peer && {
      name: peer.name,
      probe: ({ site }: Setting): Round => {
        const { content } = site.generate(usual.keys, { format, shape });
        return () => Promise.resolve(ownCpuOf(() => peer.parse(content)));
      },
    };
    const probe = async ({ site }: Setting): Promise<Round> => {
      const subject = await site.createSubject(site.generate(usual.keys, { format, shape }));
      return saveRound(site, subject, subject.content);
    };
    return { name: `API: save ${shape} ${format}`, probe, ...(baseline && { baseline }) };
  }),
);

function ownCpuOf(action: () => unknown): number {
  const before = process.cpuUsage();
  action();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

export const apiFeatures: readonly Feature[] = [
  reading('list namespaces', ({ site }) => site.center.namespaces(env)),
  reading('read a namespace', ({ site, main }) => site.center.namespace(main.id)),
  reading('read effective values', ({ site, main }) => site.center.effective(main.id)),
  reading('search', ({ site, main }) => search(site, main)),
  reading('audit log', ({ site }) => site.center.audit()),
  reading('status', ({ site }) => site.center.incidents.status(env)),
  reading('instances', ({ site }) => site.center.incidents.instancePage({ env })),
  reading('locks', ({ site }) => site.center.coordination.locks({ env })),
  reading('explain a key', ({ site, main }) => site.center.incidents.explainKey(main.id, main.path)),
  ...savingFeatures,
  writing(
    'edit one key',
    () => Promise.resolve(),
    (site, main) => site.edit(main),
  ),
  writing(
    'preview a release',
    (site, main) => site.edit(main),
    (site, { id: { app, namespace } }) =>
      site.center.release({ env, documents: [{ app, namespace }], dryRun: true }),
  ),
  writing(
    'release one key',
    (site, main) => site.edit(main),
    (site, main) => site.release([main.id]),
  ),
  writing('roll back', releaseEdit, (site, main) => site.center.rollback(main.id)),
  writing('history', releaseEdit, (site, main) => site.center.releases(main.id)),
  writing('timeline', releaseEdit, (site, main) => site.center.incidents.timeline(main.id)),
  writing('deliver a new release', releaseEdit, async (site, main) => deliver(deliveryUrl(site, main))),
];

export function deliveryUrl({ member }: Site, { id }: Subject): string {
  return `${member.url}/api/v1/envs/${id.env}/apps/${id.app}/config?namespace=${id.namespace}`;
}

async function search({ center }: Site, { path }: Subject): Promise<void> {
  const { found, missing } = await center.search({ text: path });
  assert.ok(found.length > 0, missing);
}

async function deliver(url: string): Promise<void> {
  const response = await fetch(url);
  assert.equal(response.status, 200, await response.text());
}
