import { type Instance } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { LongTable } from '../parts/long-table.js';
import { When } from '../parts/when.js';
import { type TextKey } from '../texts/en.js';
import { useTexts } from '../texts/texts.js';
import { InstanceStatus } from './instance-status.js';
import { type InstancesSearch, keyOf, labelsOf } from './instances-search.js';
import { ReleaseChips } from './release-chips.js';

/** The title and width of each column. Columns with `isWide` are hidden while the details are open. */
const columns = [
  { title: 'instance', width: undefined, isWide: false },
  { title: 'state', width: undefined, isWide: false },
  { title: 'labels', width: '11%', isWide: true },
  { title: 'address', width: '10%', isWide: true },
  { title: 'sdk', width: '6%', isWide: true },
  { title: 'runs', width: undefined, isWide: false },
  { title: 'source', width: 88, isWide: false },
  { title: 'started', width: 144, isWide: true },
] as const satisfies readonly {
  readonly title: TextKey;
  readonly width?: string | number | undefined;
  readonly isWide: boolean;
}[];

/** These columns are hidden on small screens. The details show them. */
const narrowLeaves: ReadonlySet<string> = new Set(['address', 'sdk', 'source', 'started']);

/** A table of instances, one per line. Only visible lines are rendered. */
export function InstanceTable({
  instances,
  search,
  open,
}: {
  readonly instances: readonly Instance[];
  readonly search: InstancesSearch;
  readonly open: (instance: Instance) => void;
}) {
  const { say } = useTexts();
  const isNarrow = search.open !== undefined;
  return (
    <LongTable
      rows={instances}
      keyOf={keyOf}
      chosen={search.open}
      open={open}
      head={columns.map(({ title, width, isWide }) =>
        isWide && isNarrow ? null : (
          <th
            key={title}
            className={narrowLeaves.has(title) ? 'wide' : title === 'labels' ? 'instance-labels' : ''}
            style={{ width }}
          >
            {say(title)}
          </th>
        ),
      )}
    >
      {(instance) => <Cells instance={instance} search={search} />}
    </LongTable>
  );
}

function Cells({ instance, search }: { readonly instance: Instance; readonly search: InstancesSearch }) {
  const { say } = useTexts();
  const { address = '', sdk, startedAt, namespaces } = instance;
  const isNarrow = search.open !== undefined;
  const sources = [...new Set(namespaces.flatMap(({ source }) => source ?? []))];
  return (
    <>
      <td className="mono" title={keyOf(instance)}>
        <Link to="." search={{ ...search, open: keyOf(instance) }} replace={isNarrow} data-line>
          {instance.instance}
        </Link>
      </td>
      <td>
        <InstanceStatus instance={instance} />
      </td>
      {!isNarrow && (
        <>
          <td className="small dim instance-labels" title={labelsOf(instance)}>
            {labelsOf(instance)}
          </td>
          <td className="mono wide">{address}</td>
          <td className="wide">{sdk}</td>
        </>
      )}
      <td>
        <ReleaseChips namespaces={namespaces} />
      </td>
      <td className="dim wide">
        {sources.map((source) => say(`source_${source}`)).join(say('listSeparator')) || '–'}
      </td>
      {!isNarrow && <td className="dim wide">{startedAt === undefined ? '–' : <When at={startedAt} />}</td>}
    </>
  );
}
