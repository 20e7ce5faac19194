import { type ExtendedNamespace, type InstanceNamespace, reportedVersion } from '@conclave/center-api';
import { selectionLabel } from '../../parts/selection-label.js';
import { useTexts } from '../../texts/texts.js';
import { problemOf } from './release-state.js';
import { keptText, shortVersionText } from './version-text.js';

const chips = { applied: '', pending: '', missing: '', unknown: 'warn', rejected: 'bad' } as const;

/** The releases that an instance runs, one per namespace, with a remark if something is wrong. */
export function ReleaseChips({
  namespaces,
  isStale = false,
}: {
  readonly namespaces: readonly InstanceNamespace[];
  /** The last report of a missing instance must not look healthy. */
  readonly isStale?: boolean;
}) {
  const { say } = useTexts();
  const numberOf = (document: ExtendedNamespace | InstanceNamespace): string =>
    shortVersionText(reportedVersion(document), say);
  return namespaces.map((running) => {
    const { app, namespace, state, error, trial, causes = [] } = running;
    const lacksBase = state === 'applied' && error !== undefined;
    const awaitsRestart = state === 'applied' && running.awaitsRestart !== undefined;
    const kept = keptText(running, say);
    const involvesBase = causes.some((each) => each.app !== app || each.namespace !== namespace);
    const releases = causes.map((each) => `${each.app} / ${each.namespace} ${each.release}`);
    const cause = involvesBase
      ? ` ${say('becauseOf', { releases: releases.join(say('listSeparator')) })}`
      : '';
    const word = lacksBase
      ? say('lacksBase')
      : state === 'rejected'
        ? say('refused') + cause + (kept === undefined ? '' : say('comma') + kept)
        : state === 'pending'
          ? say('pending')
          : awaitsRestart
            ? say('restartInChip')
            : '';
    const problem = problemOf(running);
    const base = problem?.base;
    const subject = base && `${base.app} / ${base.namespace} ${numberOf(base)} `;
    const remarks = [
      trial !== undefined && say(selectionLabel(trial)),
      word,
      problem && (subject ? `(${subject}${say(problem.word)})` : say(problem.word)),
    ];
    const tone = problem?.tone || (lacksBase || awaitsRestart ? 'warn' : (problem?.tone ?? chips[state]));
    return (
      <span
        key={`${app}/${namespace}`}
        className={`chip ${isStale ? '' : tone}`}
        style={{ marginRight: 4 }}
        title={error}
      >
        {namespace} {numberOf(running)} {remarks.filter(Boolean).join(say('comma'))}
      </span>
    );
  });
}
