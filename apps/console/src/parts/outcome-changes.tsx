import { type ChangedValue, type ReleaseOutcome } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../texts/texts.js';
import { NameList, nameOf, ReachText } from './review.js';
import { Diff } from './values.js';

/** What instances would get from a rollback or restore. A dialog has no room for the documents' own changes too. */
export function OutcomeChanges({ documents, effective = documents, reach }: ReleaseOutcome): ReactElement {
  const { say } = useTexts();
  const alike = new Map<string, { readonly changes: readonly ChangedValue[]; readonly names: string[] }>();
  for (const { changes, ...ref } of effective.filter((each) => each.changes.length > 0)) {
    const key = JSON.stringify(changes);
    alike.set(key, { changes, names: [...(alike.get(key)?.names ?? []), nameOf(ref)] });
  }
  const changed = [...alike.values()].sort((a, b) => a.names.length - b.names.length);
  const isPartial = effective.some((each) => each.isPartial);
  return (
    <section className="panel changes-preview" aria-label={say('whatChanges')} tabIndex={0}>
      <ReachText reach={reach} />
      {changed.map(({ names, changes }) => (
        <div key={names[0]}>
          <Diff
            name={names.length === 1 ? names[0]! : say('effectNamespaces', { count: names.length })}
            changes={changes}
          />
          {names.length > 1 && <NameList names={names} />}
        </div>
      ))}
      {documents.map(
        ({ app, namespace, settings }) =>
          settings && (
            <Diff key={namespace} name={`${app} / ${namespace}`} changes={[]} settings={settings} />
          ),
      )}
      {(isPartial || changed.length === 0) && (
        <p className="body dim">{say(isPartial ? 'effectivePartial' : 'noValueChanged')}</p>
      )}
    </section>
  );
}
