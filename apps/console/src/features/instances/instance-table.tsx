import { type Instance, instanceName, labelsOf } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement, useEffect, useRef } from 'react';
import { useVirtualRows, VirtualRows } from '../../parts/virtual-rows.js';
import { When } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';
import { InstanceStatus } from './instance-status.js';
import { type InstancesSearch, instancesSearch } from './instances-search.js';
import { ReleaseChips } from './release-chips.js';
import { shortName } from '../../parts/short-name.js';

interface Props {
  readonly instances: readonly Instance[];
  readonly search: InstancesSearch;
  readonly showsApp: boolean;
  readonly open: (name: string) => void;
}

/** One row per instance. The stylesheet drops columns as the table gets narrower; the details have all of them. */
export function InstanceTable({ instances, search, showsApp, open }: Props): ReactElement {
  const { say } = useTexts();
  const scroller = useRef<HTMLDivElement>(null);
  const lines = useVirtualRows(instances.length, scroller);
  const at = instances.findIndex((instance) => instanceName(instance) === search.open);
  useEffect(() => {
    if (at < 0) return;
    lines.scrollToIndex(at, { align: 'auto' });
    // The keyboard continues at the row that was viewed last.
    if (scroller.current?.contains(document.activeElement) === true)
      scroller.current.querySelector<HTMLElement>(`[data-index="${at}"] [data-line]`)?.focus();
  }, [at, lines]);
  return (
    <div className="sheet scroller instance-list" ref={scroller} tabIndex={-1}>
      <table aria-rowcount={instances.length}>
        <thead>
          <tr>
            <th>{say('instance')}</th>
            <th>{say('state')}</th>
            <th>{say('runs')}</th>
            <th className="optional" style={{ width: '12%' }}>
              {say('labels')}
            </th>
            <th className="optional" style={{ width: '12%' }}>
              {say('address')}
            </th>
            <th className="optional" style={{ width: 136 }}>
              {say('started')}
            </th>
          </tr>
        </thead>
        <VirtualRows rows={instances} lines={lines}>
          {(instance, index) => (
            <tr
              key={instanceName(instance)}
              ref={lines.measureElement}
              data-index={index}
              aria-current={index === at ? 'true' : undefined}
              onClick={({ target }) =>
                (target as Element).closest('a') === null && open(instanceName(instance))
              }
            >
              <Cells {...{ instance, search, showsApp }} />
            </tr>
          )}
        </VirtualRows>
      </table>
    </div>
  );
}

function Cells({
  instance,
  search,
  showsApp,
}: Pick<Props, 'search' | 'showsApp'> & { readonly instance: Instance }): ReactElement {
  const { address, startedAt } = instance;
  const opened = instancesSearch({
    ...search,
    open: instanceName(instance),
    key: undefined,
    page: undefined,
  });
  return (
    <>
      <td className="mono">
        {showsApp && <span className="dim">{instance.app}/</span>}
        <Link to="." search={opened} replace={search.open !== undefined} title={instance.instance} data-line>
          {shortName(instance.instance, 24)}
        </Link>
      </td>
      <td className="instance-status">
        <InstanceStatus instance={instance} />
      </td>
      <td className="instance-releases">
        <ReleaseChips namespaces={instance.namespaces} isStale={instance.missingSince !== undefined} />
      </td>
      <td className="optional small dim cut" title={labelsOf(instance)}>
        {labelsOf(instance)}
      </td>
      <td className="optional mono cut" title={address}>
        {address}
      </td>
      <td className="optional dim cut">{startedAt === undefined ? '–' : <When at={startedAt} />}</td>
    </>
  );
}
