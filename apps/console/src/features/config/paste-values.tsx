import { editsOf } from '@conclave/center-api';
import {
  decodeText,
  type DocumentText,
  kindOfPasted,
  type PastedKind,
  pastedKinds,
  plainPath,
  type SecretPaths,
} from '@conclave/config-model';
import { useMemo, useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { Diff } from '../../parts/values.js';
import { WriteButton } from '../../parts/write-button.js';
import { SaveFailure, type SecretAnswer, withAnswer } from '../secrets/secret-question.js';
import { useTexts } from '../../texts/texts.js';
import { readerOf, seenValuesOf } from '../unsaved/stored-values.js';
import { type TableEdits } from '../unsaved/table-edits.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { type Inherited } from './blanked-secrets.js';
import { ExpandChoice, type Expansion } from './expand-choice.js';
import { type PasteReading, readPaste } from './paste-reading.js';
import { PasteSecrets } from './paste-secrets.js';

interface PasteValuesProps {
  readonly document: DocumentText;
  readonly secrets: SecretPaths;
  readonly inherited: Inherited;
  readonly table: TableEdits;
}

/** Adds many pasted values at once. The changes are shown before they are made. */
export function PasteValues({ document: { format, content }, secrets, inherited, table }: PasteValuesProps) {
  const { say } = useTexts();
  const text = useEditorState(() => table.forms.paste?.text ?? '');
  const setText = (typed: string): void => table.setForm('paste', { text: typed });
  const close = (): void => table.setForm('paste', undefined);
  const [chosenKind, setChosenKind] = useState<PastedKind>();
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [expansion, setExpansion] = useState<Expansion>({});
  const kind = chosenKind ?? kindOfPasted(text);
  const reading = useMemo(
    () => readPaste({ kind, text, chosen, ...expansion }, { format, content }, secrets, inherited),
    [kind, text, chosen, expansion, format, content, secrets, inherited],
  );
  const { changes, keys, truncated = [], error } = reading;
  const count = changes.filter(
    ({ after, isSecret, secretChange }) =>
      after !== undefined || (isSecret === true && secretChange !== 'removed'),
  ).length;
  const taking = useWrite({
    mutationFn: async (answer: SecretAnswer) => {
      // The values that include a newly chosen secret are encrypted with it.
      const pasted = { kind, text, chosen: [...chosen, ...(answer.encrypt ?? [])], ...expansion };
      const { edit } = readPaste(pasted, { format, content }, secrets, inherited);
      const seenValues = seenValuesOf(editsOf(edit).keys(), readerOf({ format, content }));
      await table.write(withAnswer({ ...edit, seenValues }, answer));
      // Text that was typed during the save is not in the draft.
      if (table.forms.paste?.text === text) close();
    },
  });
  return (
    <section className="panel" style={{ marginBottom: 12 }} aria-label={say('pasteTitle')}>
      <div className="head row">
        <h2 className="grow">{say('pasteTitle')}</h2>
        <KindSelect kind={kind} choose={setChosenKind} />
        <TextFile onText={setText} />
      </div>
      <div className="body">
        <textarea
          className="field mono area"
          aria-label={say('pasteTitle')}
          placeholder={'RETRY_MAX=5\nretry.max=5\nretry: { max: 5 }'}
          autoFocus
          spellCheck={false}
          rows={8}
          value={text}
          onChange={({ target }) => setText(target.value)}
        />
        {kind === 'env' && text.includes('$') && <ExpandChoice value={expansion} onChange={setExpansion} />}
        <Failure error={error} />
        {text !== '' && error === undefined && changes.length === 0 && (
          <p className="dim">{say('pasteNothing')}</p>
        )}
        <LostValues reading={reading} />
        <PasteSecrets keys={keys} choose={setChosen} />
        <Diff name="" changes={changes} />
        {truncated.length === 0 && <SaveFailure error={taking.error} answer={taking.mutate} />}
        <div className="row">
          <WriteButton
            className="button primary"
            disabled={changes.length === 0 || truncated.length > 0 || taking.isPending}
            onClick={() => taking.mutate({})}
          >
            {say('takeValues', { count })}
          </WriteButton>
          <button type="button" className="button quiet" onClick={close}>
            {say('cancel')}
          </button>
        </div>
      </div>
    </section>
  );
}

/** Reports the pasted values that are left out in whole or in part. */
function LostValues({ reading }: { readonly reading: PasteReading }) {
  const { repeated = [], truncated = [], unbraced = [], unresolved = [], leftOut = [] } = reading;
  const { say } = useTexts();
  const names = (list: readonly string[]) => ({ names: list.join(say('listSeparator')) });
  if (repeated.length + truncated.length + unbraced.length + unresolved.length + leftOut.length === 0)
    return null;
  return (
    <div className="notice" role="status" style={{ marginTop: 12 }}>
      {leftOut.length > 0 && <div>{say('pasteLeftOut', names(leftOut.map(plainPath)))}</div>}
      {repeated.length > 0 && <div>{say('pasteRepeated', names(repeated))}</div>}
      {truncated.length > 0 && <div>{say('pasteTruncated', names(truncated))}</div>}
      {unbraced.length > 0 && <div>{say('pasteUnbraced', names(unbraced))}</div>}
      {unresolved.length > 0 && <div>{say('pasteUnresolved', names(unresolved))}</div>}
    </div>
  );
}

function KindSelect({
  kind,
  choose,
}: {
  readonly kind: PastedKind;
  readonly choose: (kind: PastedKind) => void;
}) {
  const { say } = useTexts();
  return (
    <select
      className="field"
      aria-label={say('format')}
      value={kind}
      onChange={({ target }) => choose(target.value as PastedKind)}
    >
      {pastedKinds.map((each) => (
        <option key={each} value={each}>
          {each === 'env' ? '.env' : each}
        </option>
      ))}
    </select>
  );
}

function TextFile({ onText }: { readonly onText: (text: string) => void }) {
  const { say } = useTexts();
  const [error, setError] = useState<unknown>();
  const open = async (file: File | undefined): Promise<void> => {
    if (file === undefined) return;
    try {
      onText(decodeText(new Uint8Array(await file.arrayBuffer())));
      setError(undefined);
    } catch (failure) {
      setError(failure);
    }
  };
  return (
    <>
      <Failure error={error} />
      <label className="button">
        {say('chooseFile')}
        <input type="file" className="hidden" onChange={({ target }) => void open(target.files?.[0])} />
      </label>
    </>
  );
}
