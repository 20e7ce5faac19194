import './competing-edits.css';
import { type NamespaceState, secretPathsOf } from '@conclave/center-api';
import { type ConfigValue, type DocumentText, plainPath, sealedTextsIn } from '@conclave/config-model';
import { type ReactElement, type ReactNode, useMemo } from 'react';
import { useCutList } from '../../parts/cut-list.js';
import { useTexts } from '../../texts/texts.js';
import { Value } from '../instances/sourced-value.js';
import { readerOf, type ValueReader } from '../unsaved/stored-values.js';

const shownMax = 10;

/** Also reads maps, because one side of a choice can have a map where the other has a single value. */
export function useValues(text: DocumentText | null | undefined): ValueReader {
  return useMemo(() => (text ? readerOf(text) : () => undefined), [text]);
}

export function Choices<Item>({
  title,
  items,
  children,
}: {
  readonly title: string;
  readonly items: readonly Item[];
  /** Returns the choice of an item. */
  readonly children: (item: Item) => ReactElement;
}): ReactElement {
  const { shown, more } = useCutList(items, shownMax);
  return (
    <section className="panel competing" aria-label={title}>
      <h2>
        <span role="alert">{title}</span>
      </h2>
      {shown.map(children)}
      {more && <div className="body">{more}</div>}
    </section>
  );
}

interface Side {
  readonly label: string;
  readonly value: ConfigValue | undefined;
  readonly action: ReactElement;
}

interface ChoiceProps {
  readonly state: NamespaceState;
  readonly path: string;
  /** The heading; default: the path. */
  readonly name?: string;
  readonly hint?: string;
  /** Hides the values even if they are not known to be secrets. */
  readonly isSecret?: boolean;
  readonly sides: readonly Side[];
  /** Takes the place of a second side. */
  readonly children?: ReactNode;
}

export function Choice({
  state,
  path,
  name,
  hint,
  isSecret = false,
  sides,
  children,
}: ChoiceProps): ReactElement {
  const { say } = useTexts();
  const heading = name ?? (plainPath(path) || say('text'));
  // Cleartext on one side may be what the other side has encrypted.
  const isHidden =
    isSecret ||
    sides.some(({ value }) => sealedTextsIn(value).length > 0 || secretPathsOf(state).hides(path, value));
  return (
    <div className="competing-choice" role="group" aria-label={heading}>
      <div>
        <strong className={name === undefined ? 'mono' : undefined}>{heading}</strong>
        {hint !== undefined && <div className="small dim">{hint}</div>}
      </div>
      {sides.map(({ label, value, action }) => (
        <div key={label} className="row">
          <div className="grow">
            <div className="small dim">{label}</div>
            {isHidden && value !== undefined ? <Value withheld="secret" /> : <Value value={value} />}
          </div>
          {action}
        </div>
      ))}
      {children}
    </div>
  );
}
