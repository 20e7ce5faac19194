import './instances.css';
import { type Instance, instanceName, type InstancePage } from '@conclave/center-api';
import { type UseQueryResult } from '@tanstack/react-query';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { type ReactElement, useEffect, useEffectEvent } from 'react';
import { useStepKeys } from '../../parts/use-step-keys.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { type Step } from '../../parts/side-panel.js';
import { useUrlText } from '../../parts/use-url-text.js';
import { useTexts } from '../../texts/texts.js';
import { InstancePager } from './instance-pager.js';
import { InstancePanel } from './instance-panel.js';
import { useInstancePage } from '../../data/instance-queries.js';
import { InstanceTable } from './instance-table.js';
import {
  filterLengthMax,
  filterNames,
  type InstancesSearch,
  instancesSearch,
  pageNumberOf,
  pageQueryOf,
  shows,
} from './instances-search.js';
import { KeyPanel } from './key-panel.js';

const chips = {
  behind: 'behindOnly',
  restart: 'instanceState_restart-needed',
  refused: 'refusedOnly',
  unhealthy: 'instanceState_unhealthy',
  cache: 'cacheOnly',
  missing: 'instanceState_missing',
  unsupported: 'instanceState_unsupported',
  overridden: 'ownValues',
} as const;

/** The instances of an app or an environment, next to one instance or key. Filters and selection are in the URL. */
export function InstanceBrowser({ env, app }: { readonly env: string; readonly app?: string }): ReactElement {
  const { say } = useTexts();
  const search = instancesSearch(useSearch({ strict: false }));
  const { open, key } = search;
  const keyApp = app ?? open?.split('/')[0];
  const isKeyOpen = key !== undefined && keyApp !== undefined;
  const isOpen = isKeyOpen || open !== undefined;
  const instances = useInstancePage({ env, app, ...pageQueryOf(search) });
  const { data: page } = instances;
  const go = useSearchChange(search);
  useExistingPage(search.page, instances, go);
  const select = (name: string): void => go({ open: name, key: undefined, page: undefined });
  // Without an open instance, only the URL keeps the list on its page.
  const pageNumber = page !== undefined && page.offset > 0 ? pageNumberOf(page) : undefined;
  const close = (): void => go(isKeyOpen ? { key: undefined } : { open: undefined, page: pageNumber });
  const step: Step = (by) => {
    const next = page && neighborOf(page, open, by);
    return next === undefined ? undefined : () => select(next);
  };
  const opened = page && instanceOf(page, open);
  useStepKeys(isOpen ? step : undefined, close);
  return (
    <>
      <Tools counts={page?.counts} search={search} go={go} />
      <Failure error={instances.error} retry={() => void instances.refetch()} />
      {instances.isPending && <Skeleton />}
      {page !== undefined && (
        <div className={`instance-browser ${isOpen ? 'is-open' : ''}`}>
          {page.total === 0 ? (
            <div className="sheet empty grow">
              {say(page.counts.all === 0 ? 'noInstancesYet' : 'noSuchInstance')}
            </div>
          ) : (
            <div className="instance-pages">
              <InstanceTable
                key={page.offset}
                instances={page.items}
                search={search}
                showsApp={app === undefined}
                open={select}
              />
              <InstancePager page={page} goTo={(to) => go({ page: to })} />
            </div>
          )}
          {isKeyOpen && <KeyPanel key={key} env={env} app={keyApp} path={key} close={close} />}
          {!isKeyOpen && open !== undefined && (opened !== undefined || !instances.isPlaceholderData) && (
            <InstancePanel name={open} instance={opened} step={step} close={close} />
          )}
        </div>
      )}
    </>
  );
}

function instanceOf({ items, selected }: InstancePage, name: string | undefined): Instance | undefined {
  return [...items, ...(selected ? [selected.instance] : [])].find((each) => instanceName(each) === name);
}

/** Within a page, stepping does not wait for the center. */
function neighborOf(
  { items, selected }: InstancePage,
  name: string | undefined,
  by: number,
): string | undefined {
  const at = items.findIndex((each) => instanceName(each) === name);
  const listed = at < 0 && name !== undefined ? undefined : items[at + by];
  if (listed !== undefined) return instanceName(listed);
  if (selected === undefined || instanceName(selected.instance) !== name) return undefined;
  return by < 0 ? selected.previous : selected.next;
}

type Go = (change: { readonly [Field in keyof InstancesSearch]: InstancesSearch[Field] | undefined }) => void;

/** Typing and stepping replace the browser's history entry. Opening the details adds one, so Back returns to the list. */
function useSearchChange(search: InstancesSearch): Go {
  const navigate = useNavigate();
  return (change) =>
    void navigate({
      to: '.',
      search: instancesSearch({ ...search, ...change }),
      replace: !('show' in change) && (change.open === undefined || search.open !== undefined),
    });
}

/** If the list has shrunk, the center returns its last page. The URL follows, or the list would jump when it grows again. */
function useExistingPage(requested: number | undefined, query: UseQueryResult<InstancePage>, go: Go): void {
  const isCurrent = query.isSuccess && query.isFetchedAfterMount && !query.isPlaceholderData;
  const shown = isCurrent ? pageNumberOf(query.data) : undefined;
  const isGone = requested !== undefined && shown !== undefined && shown < requested;
  const follow = useEffectEvent(() => go({ page: shown }));
  useEffect(() => {
    if (isGone) follow();
  }, [isGone]);
}

function Tools({
  counts,
  search: { show, filter = '' },
  go,
}: {
  readonly counts: InstancePage['counts'] | undefined;
  readonly search: InstancesSearch;
  readonly go: Go;
}) {
  const { say } = useTexts();
  const field = useUrlText(filter, (text) => go({ filter: text, page: undefined }));
  // Most fleets never have an unsupported instance, and a config center of 0.6.0 has no such filter.
  const offered = shows.filter(
    (each) => each !== 'unsupported' || each === show || (counts?.unsupported ?? 0) > 0,
  );
  return (
    <div className="row instance-tools">
      <input
        className="field"
        style={{ flex: '1 1 240px', minWidth: 0, maxWidth: 360 }}
        type="search"
        aria-label={say('findInstances')}
        placeholder={say('findInstances')}
        maxLength={filterLengthMax}
        {...field}
      />
      {[undefined, ...offered].map((each) => (
        <button
          key={each ?? 'all'}
          type="button"
          className="chip"
          aria-pressed={show === each}
          onClick={() => go({ show: each, page: undefined })}
        >
          {say(each === undefined ? 'all' : chips[each])}{' '}
          {counts?.[each === undefined ? 'all' : filterNames[each]]}
        </button>
      ))}
    </div>
  );
}
