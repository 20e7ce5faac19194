import { auditActions } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { read } from '../../data/center.js';
import { useUrlText } from '../../parts/use-url-text.js';
import { useTexts } from '../../texts/texts.js';
import { actionGroups } from './action-groups.js';
import { type AuditSearch } from '../../features/audit/audit-search.js';
import { TimeRange } from '../../features/audit/time-range.js';

export type ChangeSearch = (change: {
  readonly [Field in keyof AuditSearch]: AuditSearch[Field] | undefined;
}) => void;

interface Filters {
  readonly search: AuditSearch;
  readonly go: ChangeSearch;
}

/** The filters of the audit. All of them are part of the page's address. */
export function AuditFilters({ search, go }: Filters) {
  const { say } = useTexts();
  return (
    <div className="filters" role="search" aria-label={say('auditTitle')}>
      <Text label={say('auditChanged')} value={search.changed} set={(changed) => go({ changed })} isKey />
      <Text label={say('auditBy')} value={search.by} set={(by) => go({ by })} />
      <Choices search={search} go={go} />
      <TimeRange search={search} go={go} />
    </div>
  );
}

function Text({
  label,
  value = '',
  set,
  isKey = false,
}: {
  readonly label: string;
  readonly value: string | undefined;
  readonly set: (text: string) => void;
  readonly isKey?: boolean;
}) {
  const field = useUrlText(value, set);
  return (
    <label>
      <span>{label}</span>
      <input type="search" className={isKey ? 'field mono' : 'field'} {...field} />
    </label>
  );
}

function Choices({ search: { app = '', action }, go }: Filters) {
  const { say } = useTexts();
  const { data: apps = [] } = useQuery(read.apps());
  // The address may name an app that no longer exists.
  const names = new Set([...(app === '' ? [] : [app]), ...apps.map(({ name }) => name)]);
  return (
    <>
      <label>
        <span>{say('app')}</span>
        <select className="field" value={app} onChange={({ target }) => go({ app: target.value })}>
          <option value="">{say('auditAnyApp')}</option>
          {[...names].sort().map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <label>
        <span>{say('auditAction')}</span>
        <select
          className="field"
          value={action ?? ''}
          onChange={({ target }) => go({ action: auditActions.find((each) => each === target.value) })}
        >
          <option value="">{say('auditAnyAction')}</option>
          {actionGroups.map(({ group, actions }) => (
            <optgroup key={group} label={say(`auditGroup_${group}`)}>
              {actions.map((each) => (
                <option key={each} value={each}>
                  {say(`kind_${each}`)}
                </option>
              ))}
            </optgroup>
          ))}
        </select>
      </label>
    </>
  );
}
