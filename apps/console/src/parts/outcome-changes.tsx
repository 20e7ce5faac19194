import { type ReleaseOutcome } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../texts/texts.js';
import { Diff } from './values.js';

/** What instances would get from a rollback or restore. A dialog has no room for the documents' own changes too. */
export function OutcomeChanges({ documents, effective = documents }: ReleaseOutcome): ReactElement {
  const { say } = useTexts();
  const changed = effective.filter(({ changes }) => changes.length > 0);
  const isPartial = effective.some((each) => each.isPartial);
  return (
    <section className="panel changes-preview" aria-label={say('whatChanges')} tabIndex={0}>
      {changed.map(({ app, namespace, changes }) => (
        <Diff key={`${app}/${namespace}`} name={`${app} / ${namespace}`} changes={changes} />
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
