import { type Instance } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useNavigate, useParams, useSearch } from '@tanstack/react-router';
import { useMemo } from 'react';
import { read } from '../center.js';
import { useStepKeys } from '../keys/use-step-keys.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { type Step } from '../parts/side-panel.js';
import { useTexts } from '../texts/texts.js';
import { InstancePanel } from './instance-panel.js';
import { InstanceTable } from './instance-table.js';
import {
  byName,
  type InstancesSearch,
  instancesSearch,
  isFound,
  isShown,
  keyOf,
  shows,
} from './instances-search.js';

const chips = {
  behind: 'behindOnly',
  restart: 'instanceState_restart-needed',
  refused: 'refusedOnly',
  unhealthy: 'instanceState_unhealthy',
  cache: 'cacheOnly',
} as const;

/** Lists all running instances with their releases. The filters and the selection are part of the address. */
export function InstancesPage() {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const search = instancesSearch(useSearch({ strict: false }));
  const { show, filter = '', open } = search;
  const instances = useQuery(read.instances(env));
  const { data: all = [] } = instances;
  const shown = useMemo(
    () => all.filter((instance) => isShown(instance, show) && isFound(instance, filter)).sort(byName),
    [all, show, filter],
  );
  const go = useSearchChange(search);
  const at = shown.findIndex((instance) => keyOf(instance) === open);
  const step: Step = (by) => {
    const next = shown[at + by];
    return next === undefined ? undefined : () => go({ open: keyOf(next) });
  };
  useStepKeys(open === undefined ? undefined : step, () => go({ open: undefined }));
  return (
    <>
      <div className="title">
        <h1 className="grow">{say('instancesTitle')}</h1>
      </div>
      <Tools all={all} search={search} go={go} />
      <Failure error={instances.error} retry={() => void instances.refetch()} />
      {instances.isPending && <Skeleton />}
      {instances.isSuccess && (
        <div className="with-side">
          {shown.length === 0 ? (
            <div className="sheet empty grow">
              {say(all.length === 0 ? 'noInstancesYet' : 'noSuchInstance')}
            </div>
          ) : (
            <InstanceTable instances={shown} search={search} open={(each) => go({ open: keyOf(each) })} />
          )}
          {open !== undefined && (
            <InstancePanel
              name={open}
              instance={all.find((instance) => keyOf(instance) === open)}
              step={step}
              close={() => go({ open: undefined })}
            />
          )}
        </div>
      )}
    </>
  );
}

type Go = (change: { readonly [Field in keyof InstancesSearch]: InstancesSearch[Field] | undefined }) => void;

/**
 * Changes of the search replace the current entry in the browser's history, so that typing does not fill it.
 */
function useSearchChange(search: InstancesSearch): Go {
  const navigate = useNavigate();
  return (change) =>
    void navigate({
      to: '.',
      search: instancesSearch({ ...search, ...change }),
      replace: !('show' in change),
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
    <div className="row" style={{ marginBottom: 12, flexWrap: 'wrap' }}>
      <input
        className="field"
        style={{ width: 320 }}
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
