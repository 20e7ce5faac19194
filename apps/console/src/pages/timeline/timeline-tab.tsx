import { useNavigate } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { AppSummary } from '../../features/home/app-summary.js';
import { useAppName } from '../../data/home-queries.js';
import { Overrides } from '../../features/restore/overrides.js';
import { RestoreDialog } from '../../features/restore/restore-dialog.js';
import { useTexts } from '../../texts/texts.js';
import { TimeFilter, TimelineList } from '../../features/timeline/timeline-list.js';
import { useTimelineSearch } from '../../features/timeline/timeline-search.js';

export function TimelineTab(): ReactElement {
  const { say } = useTexts();
  const name = useAppName();
  const { search, go } = useTimelineSearch();
  const navigate = useNavigate();
  return (
    <>
      <Overrides {...name} />
      <TimeFilter />
      <div className="columns">
        <TimelineList scope={name} empty={<div className="dim">{say('timelineEmpty')}</div>} />
        <AppSummary {...name} />
      </div>
      {search.restore !== undefined && (
        <RestoreDialog
          {...name}
          at={Date.parse(search.restore)}
          onTime={(at) => go({ restore: new Date(at).toISOString() })}
          onRestored={() => void navigate({ to: '/$env/$app', params: name, replace: true })}
          onClose={() => go({ restore: undefined })}
        />
      )}
    </>
  );
}
