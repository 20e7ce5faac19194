import { type ConfigValue, type DocumentText } from '@conclave/config-model';
import { type ReactElement, useMemo, useState } from 'react';
import { useCutList } from '../../parts/cut-list.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type TableEdits } from '../unsaved/table-edits.js';
import { newPathOf, pathsReplacedBy } from './new-key.js';

const namedMax = 10;

/** Where a new key goes. */
export interface KeyDestination {
  readonly table: TableEdits;
  readonly document: DocumentText;
  readonly inheritedPaths: readonly string[];
}

interface NewKey {
  /** Adds the key, unless it is malformed or would replace others. */
  readonly submit: () => void;
  /** Why the last attempt has not added it. It disappears when the user types. */
  readonly notice: ReactElement | null;
}

/** The checks of a form that adds a key. */
export function useNewKey(
  { table, document, inheritedPaths }: KeyDestination,
  form: { readonly path: string },
  valueAt: (path: string) => ConfigValue,
  add: (path: string, value: ConfigValue) => void,
): NewKey {
  const { say } = useTexts();
  const [stopped, setStopped] = useState<object>();
  const path = newPathOf(form.path);
  const replacedPaths = (): readonly string[] => {
    if (path === undefined) return [];
    const pendingPaths = table.pending.flatMap((edit) => (edit.rejection === undefined ? edit.path : []));
    return pathsReplacedBy(path, valueAt(path), document, [...inheritedPaths, ...pendingPaths]);
  };
  const isStopped = stopped === form;
  // The question follows the draft, so that it names what a confirmation replaces.
  const replaced = useMemo(() => (isStopped ? replacedPaths() : []), [isStopped, document, inheritedPaths]);
  const { shown, more } = useCutList(replaced, namedMax);
  const submit = (): void => {
    if (path === undefined || replacedPaths().length > 0) setStopped(form);
    else add(path, valueAt(path));
  };
  if (isStopped && path === undefined) {
    const notice = (
      <div className="notice bad" role="alert">
        {say('newKeyMalformed')}
      </div>
    );
    return { submit, notice };
  }
  if (path === undefined || replaced.length === 0) return { submit, notice: null };
  const notice = (
    <div className="notice row question" role="alert">
      <span className="grow">
        {say('newKeyReplaces', { paths: shown.join(say('listSeparator')) })} {more}
      </span>
      <WriteButton className="button" onClick={() => add(path, valueAt(path))}>
        {say('newKeyReplace')}
      </WriteButton>
    </div>
  );
  return { submit, notice };
}
