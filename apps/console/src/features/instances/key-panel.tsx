import { instanceName, type KeyExplanation, type KeyVariant } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useParams } from '@tanstack/react-router';
import { type ReactElement, useRef } from 'react';
import { center } from '../../data/center.js';
import { instanceEvents, refreshed } from '../../data/freshness.js';
import { useVirtualRows, VirtualRows } from '../../parts/virtual-rows.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { MoreInstances, useCutList } from '../../parts/cut-list.js';
import { pathText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { Cause, Source, Value } from './sourced-value.js';

const previewNames = 5;

interface AppName {
  readonly env: string;
  readonly app: string;
}

type NamespaceProps = AppName & { readonly within: KeyExplanation['namespaces'][number] };

/** One key on all instances of an app, grouped by value and source. */
export function KeyPanel({
  env,
  app,
  path,
  close,
}: AppName & { readonly path: string; readonly close: () => void }): ReactElement {
  const { say } = useTexts();
  const { data, error, isPending, refetch } = useQuery({
    queryKey: ['instances', env, 'explain-key', app, path],
    queryFn: () => center().incidents.explainKey({ env, app }, path),
    ...refreshed({ events: instanceEvents, env, app }),
  });
  const title = say('explainKeyTitle', { path: pathText(path) || say('text'), app });
  return (
    <aside className="panel aside" aria-label={title}>
      <div className="head row">
        <h2 className="grow">{title}</h2>
        <button type="button" className="way" aria-label={say('close')} onClick={close} autoFocus>
          ×
        </button>
      </div>
      <div className="body explained">
        <Failure error={error} retry={() => void refetch()} />
        {isPending && <Skeleton rows={3} />}
        {data?.namespaces.length === 0 && <p className="dim">{say('explainUnknownKey')}</p>}
        {data?.namespaces.map((within) => (
          <Namespace key={`${within.app}/${within.namespace}`} {...{ env, app, within }} />
        ))}
      </div>
    </aside>
  );
}

function instanceCount(variants: readonly KeyVariant[]): number {
  return variants.reduce((sum, { count }) => sum + count, 0);
}

function Namespace({ env, app, within }: NamespaceProps): ReactElement {
  const { say } = useTexts();
  const { current, variants, omitted = 0 } = within;
  const all = instanceCount(variants);
  const count = instanceCount(variants.filter(({ differs }) => differs));
  const isCertain = omitted === 0 && variants.every(({ startupRead }) => startupRead !== 'changed');
  return (
    <>
      <div>
        <strong>
          {within.app} / {within.namespace}
        </strong>{' '}
        {(count > 0 || isCertain) && (
          <span className={`chip ${count > 0 ? 'warn' : all > 0 ? 'good' : ''}`}>
            {say(count > 0 ? 'explainDiffer' : all > 0 ? 'explainNoneDiffer' : 'noInstances', { count, all })}
          </span>
        )}
        <p>
          <span className="dim">{say('explainCurrent') + say('colon')}</span>
          <Value {...current} />
          {current.source !== undefined && (
            <>
              {' '}
              · <Source env={env} within={within} source={current.source} />
            </>
          )}
        </p>
      </div>
      {omitted > 0 && <p className="notice">{say('explainOmitted', { omitted })}</p>}
      {all > 0 && <Variants {...{ env, app, within }} />}
    </>
  );
}

function Variants({ env, app, within }: NamespaceProps): ReactElement {
  const { say } = useTexts();
  const scroller = useRef<HTMLDivElement>(null);
  const lines = useVirtualRows(within.variants.length, scroller);
  return (
    <div className="sheet scroller stacked" ref={scroller} tabIndex={-1}>
      <table aria-rowcount={within.variants.length}>
        <thead>
          <tr>
            <th>{say('instancesTitle')}</th>
            <th>{say('value')}</th>
            <th>{say('source')}</th>
          </tr>
        </thead>
        <VirtualRows rows={within.variants} lines={lines}>
          {(variant, index) => (
            <tr
              key={index}
              ref={lines.measureElement}
              data-index={index}
              className={variant.differs ? 'changed' : ''}
            >
              <td>
                <Names app={app} variant={variant} />
              </td>
              <td>
                <Value {...variant} /> <Cause {...variant} />
              </td>
              <td>
                <Source env={env} within={within} source={variant.source} />
              </td>
            </tr>
          )}
        </VirtualRows>
      </table>
    </div>
  );
}

function Names({
  app,
  variant: { instances, count },
}: {
  readonly app: string;
  readonly variant: KeyVariant;
}): ReactElement {
  const { env = '' } = useParams({ strict: false });
  const { shown, more } = useCutList(instances, previewNames);
  return (
    <div className="instance-names">
      {shown.map((instance) => (
        <Link key={instance} className="mono link" to="." search={{ open: instanceName({ app, instance }) }}>
          {instance}
        </Link>
      ))}
      {more ?? (shown.length < count && <MoreInstances env={env} app={app} count={count - shown.length} />)}
    </div>
  );
}
