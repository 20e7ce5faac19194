import { type ActivityEntry } from '@conclave/center-api';
import { type ReactNode } from 'react';
import { EntryDetails } from '../audit/entry-details.js';
import { Author } from '../../parts/author.js';
import { When, Who } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { Deed } from './deed.js';
import { ReleaseLine } from './release-line.js';

/**
 * A line for one entry of the audit, with author, action, time and reason. Its children, such as a button,
 * appear at the end of the line.
 */
export function ActivityLine({
  env,
  entry,
  changed,
  children,
}: {
  readonly env: string;
  readonly entry: ActivityEntry;
  /** The searched part of a path. */
  readonly changed?: string;
  readonly children?: ReactNode;
}) {
  const { say, language } = useTexts();
  const { releases = [], by, at, comment, action, restoredTo, editors = [], approvedBy } = entry;
  const hasOtherEditors = editors.some((name) => name !== by.name);
  const isBypass = action === 'authentication-disabled' || action === 'access-changed';
  // The comments of these actions repeat their notes in English.
  const hasNote = isBypass || action === 'restored';
  return (
    <div>
      <Who by={by} />
      <div className="grow">
        {releases.length === 0 || action === 'release-concluded' ? (
          <Deed env={env} entry={entry} />
        ) : (
          releases.map((release) => (
            <ReleaseLine
              key={`${release.app}/${release.namespace}`}
              env={entry.env ?? env}
              release={release}
              isRollback={action === 'rolled-back' && restoredTo === undefined}
              {...(changed === undefined ? {} : { changed })}
            />
          ))
        )}
        <EntryDetails entry={entry} />
        {isBypass && <div className="small">{say('auditSeeMemberLog')}</div>}
        <div className="small dim cut">
          {isBypass ? say('auditUnknownAuthor') : <Author by={by} />} · <When at={at} />
          {hasOtherEditors && ` · ${say('approvalEditedBy', { name: editors.join(say('comma')) })}`}
          {approvedBy !== undefined && ` · ${say('approvalApprovedBy', { name: approvedBy })}`}
          {restoredTo !== undefined && ` · ${say('restoredTo', { time: clock(restoredTo, language) })}`}
          {comment !== '' && !hasNote && ` · ${comment}`}
        </div>
      </div>
      {children}
    </div>
  );
}
