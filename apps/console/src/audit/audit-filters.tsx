import { auditActions } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { read } from '../center.js';
import { useTexts } from '../texts/texts.js';
import { localMinute } from '../texts/time.js';
import { actionGroups } from './action-groups.js';
import { type AuditSearch, minuteOf } from './audit-search.js';

const hourMs = 3_600_000;
const periods = [
  ['lastHour', hourMs],
  ['lastDay', 24 * hourMs],
  ['lastWeek', 7 * 24 * hourMs],
] as const;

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
      <Times search={search} go={go} />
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
  return (
    <label>
      <span>{label}</span>
      <input
        type="search"
        className={isKey ? 'field mono' : 'field'}
        value={value}
        onChange={({ target }) => set(target.value)}
      />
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

/** The user first chooses a period, and can then move its ends. */
function Times({ search, go }: Filters) {
  const { say } = useTexts();
  if (search.since === undefined && search.until === undefined) {
    const choose = (length: number): void => go({ since: minuteOf(Date.now() - length) });
    return (
      <label>
        <span>{say('auditTime')}</span>
        <select className="field" value="" onChange={({ target }) => choose(Number(target.value))}>
          <option value="">{say('auditAnyTime')}</option>
          {periods.map(([text, length]) => (
            <option key={text} value={length}>
              {say(text)}
            </option>
          ))}
        </select>
      </label>
    );
  }
  return (['since', 'until'] as const).map((field) => (
    <label key={field} className="time">
      <span>{say(field === 'since' ? 'auditSince' : 'auditUntil')}</span>
      <input
        type="datetime-local"
        className="field"
        value={search[field] === undefined ? '' : localMinute(Date.parse(search[field]))}
        onChange={({ target: { value } }) =>
          go({ [field]: value === '' ? undefined : minuteOf(Date.parse(value)) })
        }
      />
    </label>
  ));
}
