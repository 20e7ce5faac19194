import { CenterError } from '@conclave/center-api';
import {
  type ChangeNote,
  type CurrentRow,
  differenceOf,
  plainPath,
  refText,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { protectionKey } from '../protection/protections.js';
import { type Candidate } from './candidate.js';
import { type DocumentToRelease } from './release-request.js';

/** The numbers of authors, and of paths for each, that an error message names. */
const authorsMax = 5;
const pathsMax = 10;

interface Change extends ChangeNote {
  readonly document: DocumentToRelease;
  readonly path: string;
}

/**
 * Stops a user from publishing another author's unfinished edit together with their own. A user who has no change in
 * the release means to release those of others. Names are not always authenticated, so this only prevents accidents.
 *
 * @throws CenterError `invalid` (rejects) with the reason `other-authors`.
 */
export async function authorsCheck(candidate: Candidate): Promise<void> {
  const { proposal, reads } = candidate;
  const { kind, caller, env, documents, includeOthers } = proposal;
  if ((kind !== 'release' && kind !== 'rollout') || includeOthers === true) return;
  const isOwn = ({ by }: ChangeNote): boolean => by.name === caller.actor.name;
  if (documents.every(({ changes }) => changes?.values().every(isOwn) !== false)) return;
  const changes = documents.flatMap((document) => changesOf(document, candidate.before(document)));
  // A key rotation changes no value.
  const unseen = changes.filter(
    (change) => !isOwn(change) && change.isRotation !== true && change.document.isReviewed !== true,
  );
  if (unseen.length === 0 || !changes.some(isOwn)) return;
  // In a protected environment, the approver sees every change.
  if ((await reads.get(protectionKey(env))) !== null) return;
  const message =
    `this ${kind} would also publish changes by ${authorsText(unseen)}; nothing was released; ` +
    'review them with `conclave config diff`, and then leave them out or include them';
  throw new CenterError({ code: 'invalid', reason: 'other-authors', message });
}

/** A draft keeps the note of a change that a later release has made too. */
function changesOf(document: DocumentToRelease, current: CurrentRow | undefined): readonly Change[] {
  const noted = [...(document.changes ?? [])].map(([path, note]) => ({ ...note, document, path }));
  if (current?.content === undefined) return noted;
  const [before, after] = [valuesOf({ ...current, content: current.content }), valuesOf(document)];
  if (before === undefined || after === undefined) return noted;
  const changed = new Set(differenceOf(before, after).map(({ path }) => plainPath(path)));
  return noted.filter(({ path }) => changed.has(plainPath(path)));
}

function authorsText(changes: readonly Change[]): string {
  const authors = [...Map.groupBy(changes, ({ by }) => by.name)].map(
    ([name, own]) => `${name} (${listed(own.map(placeOf), pathsMax)})`,
  );
  return listed(authors, authorsMax);
}

function placeOf({ document, path }: Change): string {
  return path === wholeDocument ? refText(document.id) : `${refText(document.id)}: ${plainPath(path)}`;
}

function listed(items: readonly string[], max: number): string {
  const more = items.length > max ? [`and ${items.length - max} more`] : [];
  return [...items.slice(0, max), ...more].join(', ');
}
