import './instances.css';
import { type Instance } from '@conclave/center-api';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { type ReactElement, useMemo } from 'react';
import { useFleet } from '../home/home-queries.js';
import { useStepKeys } from '../keys/use-step-keys.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { type Step } from '../parts/side-panel.js';
import { useTexts } from '../texts/texts.js';
import { InstancePanel } from './instance-panel.js';
import { InstanceTable } from './instance-table.js';
import {
  type InstancesSearch,
  instancesSearch,
  isFound,
  isShown,
  keyOf,
  shows,
  worstFirst,
} from './instances-search.js';
import { KeyPanel } from './key-panel.js';

const chips = {
  behind: 'behindOnly',
  restart: 'instanceState_restart-needed',
  refused: 'refusedOnly',
  unhealthy: 'instanceState_unhealthy',
  cache: 'cacheOnly',
  missing: 'instanceState_missing',
  overridden: 'ownValues',
} as const;

/** The instances of an app or an environment, next to one instance or key. Filters and selection are in the URL. */
export function InstanceBrowser({ env, app }: { readonly env: string; readonly app?: string }): ReactElement {
  const { say } = useTexts();
  const search = instancesSearch(useSearch({ strict: false }));
  const { show, filter = '', open, key } = search;
  const keyApp = app ?? open?.split('/')[0];
  const isKeyOpen = key !== undefined && keyApp !== undefined;
  const isOpen = isKeyOpen || open !== undefined;
  const instances = useFleet(env, app);
  const { data: all = [] } = instances;
  const shown = useMemo(
    () => all.filter((instance) => isShown(instance, show) && isFound(instance, filter)).sort(worstFirst),
    [all, show, filter],
  );
  const go = useSearchChange(search);
  const at = shown.findIndex((instance) => keyOf(instance) === open);
  const select = (instance: Instance): void => go({ open: keyOf(instance), key: undefined });
  const close = (): void => go(isKeyOpen ? { key: undefined } : { open: undefined });
  const step: Step = (by) => {
    const next = shown[at + by];
    return next === undefined ? undefined : () => select(next);
  };
  useStepKeys(isOpen ? step : undefined, close);
  return (
    <>
      <Tools all={all} search={search} go={go} />
      <Failure error={instances.error} retry={() => void instances.refetch()} />
      {instances.isPending && <Skeleton />}
      {instances.data !== undefined && (
        <div className={`instance-browser ${isOpen ? 'is-open' : ''}`}>
          {shown.length === 0 ? (
            <div className="sheet empty grow">
              {say(all.length === 0 ? 'noInstancesYet' : 'noSuchInstance')}
            </div>
          ) : (
            <InstanceTable instances={shown} search={search} showsApp={app === undefined} open={select} />
          )}
          {isKeyOpen && <KeyPanel key={key} env={env} app={keyApp} path={key} close={close} />}
          {!isKeyOpen && open !== undefined && (
            <InstancePanel
              name={open}
              instance={all.find((instance) => keyOf(instance) === open)}
              step={step}
              close={close}
            />
          )}
        </div>
      )}
    </>
  );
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

function Tools({
  all,
  search: { show, filter = '' },
  go,
}: {
  readonly all: readonly Instance[];
  readonly search: InstancesSearch;
  readonly go: Go;
}) {
  const { say } = useTexts();
  return (
    <div className="row instance-tools">
      <input
        className="field"
        style={{ flex: '1 1 240px', minWidth: 0, maxWidth: 360 }}
        type="search"
        aria-label={say('findInstances')}
        placeholder={say('findInstances')}
        value={filter}
        onChange={({ target }) => go({ filter: target.value })}
      />
      {[undefined, ...shows].map((each) => (
        <button
          key={each ?? 'all'}
          type="button"
          className="chip"
          aria-pressed={show === each}
          onClick={() => go({ show: each })}
        >
          {say(each === undefined ? 'all' : chips[each])}{' '}
          {all.filter((instance) => isShown(instance, each)).length}
        </button>
      ))}
    </div>
  );
}
