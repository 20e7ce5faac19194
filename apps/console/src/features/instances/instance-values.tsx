import { type ExplainedNamespace, type ExplainedValue, type Instance } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useSearch } from '@tanstack/react-router';
import { type ReactElement, useMemo, useRef, useState } from 'react';
import { center } from '../../data/center.js';
import { instanceEvents, refreshed } from '../../data/freshness.js';
import { useVirtualRows, VirtualRows } from '../../parts/virtual-rows.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { textOf } from '../../parts/value-text.js';
import { pathText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { instancesSearch } from './instances-search.js';
import { Cause, codeText, Source, Value } from './sourced-value.js';

interface Row extends ExplainedValue {
  readonly within: ExplainedNamespace;
}

/** Each key of an instance with its value and the source that took precedence. Deviations come first. */
export function InstanceValues({
  instance: { env, app, instance },
}: {
  readonly instance: Instance;
}): ReactElement {
  const { say } = useTexts();
  const [filter, setFilter] = useState('');
  const { data, error, isPending, refetch } = useQuery({
    queryKey: ['instances', env, 'explain-instance', app, instance],
    queryFn: () => center().incidents.explainInstance({ env, app }, instance),
    ...refreshed({ events: instanceEvents, env, app }),
  });
  const namespaces = data?.namespaces;
  const rows = useMemo(() => rowsOf(namespaces ?? [], filter.toLowerCase()), [namespaces, filter]);
  return (
    <div className="body explained">
      <input
        className="field"
        type="search"
        aria-label={say('filter')}
        placeholder={say('filter')}
        value={filter}
        onChange={({ target }) => setFilter(target.value)}
      />
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton rows={4} />}
      {namespaces?.flatMap(({ app: owner, namespace, gaps = [] }) =>
        gaps.map((gap) => (
          <p key={`${owner}/${namespace}/${gap}`} className="notice">
            {codeText(say, 'Gap', gap, `${owner} / ${namespace}`)}
          </p>
        )),
      )}
      {rows.length > 0 && (
        <Table key={instance} env={env} rows={rows} showsNamespace={namespaces?.length !== 1} />
      )}
      {data !== undefined && rows.length === 0 && (
        <p className="dim">{say(filter === '' ? 'explainNoValues' : 'noMatch')}</p>
      )}
    </div>
  );
}

/** Instances often leave many keys unread, and those would hide the real differences. */
function deviates({ cause, expected, startupRead }: ExplainedValue): boolean {
  return cause !== 'unused' && (cause !== undefined || expected !== undefined || startupRead === 'changed');
}

function rowsOf(namespaces: readonly ExplainedNamespace[], filter: string): readonly Row[] {
  return namespaces
    .flatMap((within) => within.values.map((value) => ({ ...value, within })))
    .filter(({ path, value }) => `${pathText(path)} ${textOf(value)}`.toLowerCase().includes(filter))
    .sort((a, b) => Number(deviates(b)) - Number(deviates(a)));
}

interface TableProps {
  readonly env: string;
  readonly rows: readonly Row[];
  readonly showsNamespace: boolean;
}

function Table({ rows, ...cells }: TableProps): ReactElement {
  const { say } = useTexts();
  const scroller = useRef<HTMLDivElement>(null);
  const lines = useVirtualRows(rows.length, scroller);
  return (
    <div className="sheet scroller stacked" ref={scroller} tabIndex={-1}>
      <table aria-rowcount={rows.length}>
        <thead>
          <tr>
            <th style={{ width: '28%' }}>{say('key')}</th>
            <th>{say('explainValue')}</th>
            <th>{say('source')}</th>
          </tr>
        </thead>
        <VirtualRows rows={rows} lines={lines}>
          {(row, index) => (
            <tr
              key={`${row.within.app}/${row.within.namespace}/${row.path}`}
              ref={lines.measureElement}
              data-index={index}
              className={row.cause === 'rejected' ? 'wrong' : deviates(row) ? 'changed' : ''}
            >
              <Cells row={row} {...cells} />
            </tr>
          )}
        </VirtualRows>
      </table>
    </div>
  );
}

function Cells({ env, row, showsNamespace }: Omit<TableProps, 'rows'> & { readonly row: Row }): ReactElement {
  const { say } = useTexts();
  const search = instancesSearch(useSearch({ strict: false }));
  const { path, within, expected } = row;
  return (
    <>
      <td>
        <Link className="mono link" to="." search={{ ...search, key: path }} title={say('explainCompare')}>
          {pathText(path) || say('text')}
        </Link>
        {showsNamespace && (
          <div className="small dim">
            {within.app} / {within.namespace}
          </div>
        )}
      </td>
      <td>
        <Value {...row} /> <Cause {...row} />
      </td>
      <td>
        <Source env={env} within={within} source={row.source} />
        {expected !== undefined && (
          <div className="small dim">
            {say('explainExpected') + say('colon')}
            <Value {...expected} />
            {expected.source !== undefined && (
              <>
                {' '}
                · <Source env={env} within={within} source={expected.source} />
              </>
            )}
          </div>
        )}
      </td>
    </>
  );
}
