import ts from 'typescript';
import { beforeAll, expect, it } from 'vitest';
import { publicEntryFiles, type PublishedComment, publishedComments } from './published-comments.js';
import { examplesOf, typeErrors } from './sdk-examples.js';

const mainEntryPoints = [
  'createClient',
  'Configs.ref',
  'Configs.onChange',
  'Configs.resource',
  'livePgPool',
  'liveMysqlPool',
  'Kv.txn',
  'Watches.events',
  'Watches.state',
  'Leases.grant',
  'Locks.mutex',
  'Locks.semaphore',
  'DistributedMutex.run',
  'Election.campaign',
  'Election.runAsLeader',
  'sqlFencingGate',
  'typeOrmFencingGate',
  'Schedules.job',
  'ConclaveModule.forRoot',
  'ConfigClass',
  'OnConfigChange',
  'WithLock',
  'OnElected',
  'CronOnce',
  'fakeConclave',
  'startEmbedded',
  'TestConclaveModule',
  'CenterClient',
];

/** Each phrase, with the term that users search for. */
const standardTerms: readonly (readonly [RegExp, string])[] = [
  [/\bin force\b/i, 'current'],
  [/\b(?:takes?|taken|gives?|given) (?:back|away)\b/i, 'roll back, cancel, delete or release'],
  [/\b(?:whoever|somebody|nobody|everybody)\b/i, 'a user, a client or the caller'],
  [/\brefus(?:e|es|ed)\b/i, 'reject or deny'],
  [/\b(?:is|are|was|were) told\b/i, 'is notified'],
  [/\b(?:an|the|no) answer\b/i, 'response'],
  [/\b(?:shut out|right login)\b/i, 'lock out, or valid credentials'],
  [/\bwhole number\b/i, 'integer'],
];

function wordingErrors({ location, text }: Pick<PublishedComment, 'location' | 'text'>): string[] {
  const prose = text.replaceAll(/```[^]*?```|`[^`]*`/g, '').replaceAll(/\s+/g, ' ');
  return standardTerms.flatMap(([phrase, term]) => {
    const found = phrase.exec(prose)?.[0];
    return found === undefined ? [] : [`${location}: instead of "${found}", write: ${term}`];
  });
}

let comments: PublishedComment[];
beforeAll(() => {
  comments = publishedComments(publicEntryFiles());
}, 120_000);

it('has an example on each main entry point', () => {
  const documented = comments.filter((comment) => examplesOf(comment).length > 0).map(({ name }) => name);
  expect(mainEntryPoints.filter((name) => !documented.includes(name))).toEqual([]);
});

it('compiles every example, and reports a planted error', { timeout: 120_000 }, () => {
  const planted = {
    location: 'planted',
    code: `import { createClient } from '@conclave/client';\ncreateClient().locks.mutex('a', { ttl: true });`,
  };
  expect(typeErrors([...comments.flatMap(examplesOf), planted])).toEqual([
    expect.stringMatching(/^planted: Type '(true|boolean)' is not assignable to type 'Duration/),
  ]);
});

it('shows each example without decorators intact in an editor', () => {
  for (const comment of comments) {
    const hover = comment.tags.map((tag) => ts.getTextOfJSDocComment(tag.comment));
    for (const { code } of examplesOf(comment).filter((example) => !/^ *@/m.test(example.code))) {
      expect(hover, comment.location).toContain(`\`\`\`ts\n${code}\`\`\``);
    }
  }
});

it('uses standard terms, and reports a planted phrase', () => {
  const planted = { location: 'planted', text: 'With `refuse`, the release in\nforce stays.' };
  expect([...comments, planted].flatMap(wordingErrors)).toEqual([
    'planted: instead of "in force", write: current',
  ]);
});
