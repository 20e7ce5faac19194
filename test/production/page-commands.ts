import { readPage, shellLines } from '../docs/markdown.js';
import { Samples, samplesIn } from '../docs/samples.js';

/** Each procedure of the manual, with a pattern that matches its code blocks and no others. */
const procedures = {
  'Create the cluster': /conclave init a\.example b\.example c\.example$/m,
  'Start with one machine': /conclave init a\.example$/m,
  'Read a secret': /tokens create/,
  'Without root': /--data-dir data/,
  Connect: /export CONCLAVE_ENDPOINTS/,
  'List the members': /status --cluster/,
  'Storage quota': /config usage/,
  'Save a snapshot': /snapshot save/,
  'Rehearse a failover': /systemctl stop.*\nconclave endpoint health/,
  Upgrade: /conclave-next/,
  'Renew certificates': /init renew/,
  'Replace a member': /member (remove|add) c/,
  'Add a member': /init add/,
  'Remove a member': /init remove d|disable --now/,
  'Install the member list': /^for m in/,
  'Emergency access': /^unset/,
  'Replace the CA': /init (replace|retire)-ca/,
  'Rebuild a lost folder': /init rebuild/,
  'Recover from quorum loss': /--recover-member|init remove b c/,
  Restore: /init sync|--no-start|enable --now/,
};

export type PageCommands = (procedure: keyof typeof procedures) => string[];

/** Takes a procedure's commands from the samples. A command for each machine is repeated for a, b and c. */
export function commandsIn(samples: Samples): PageCommands {
  return (procedure) =>
    samples
      .takeAll(({ code }) => procedures[procedure].test(code))
      .flatMap(({ code }) => shellLines(code))
      .flatMap((line) =>
        line.includes('# on each machine')
          ? ['a', 'b', 'c'].map((name) =>
              line.replaceAll('NAME', name).replace(/each machine.*/, `${name}.example`),
            )
          : line,
      );
}

const pages = ['production', 'maintenance'].map((name) => `docs/operations/${name}.md`);
const blocks = await Promise.all(pages.map((page) => samplesIn(page, readPage(page))));

/** The commands that `production-page.spec.ts` tests, for code that needs them as steps of another procedure. */
export const borrowedCommands: PageCommands = commandsIn(
  new Samples(
    'production',
    blocks.flat().filter(({ marker }) => marker === 'test=production'),
  ),
);
