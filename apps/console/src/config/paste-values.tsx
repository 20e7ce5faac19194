import { type ChangedValue, maskedChanges } from '@conclave/center-api';
import {
  type ConfigValue,
  decodeText,
  differenceOf,
  type DocumentText,
  editDocument,
  kindOfPasted,
  parseStored,
  type PastedKind,
  pastedKinds,
  readPasted,
  type SecretPaths,
} from '@conclave/config-model';
import { useMutation } from '@tanstack/react-query';
import { useMemo, useState } from 'react';
import { Failure } from '../parts/failure.js';
import { Diff } from '../parts/values.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';

interface Reading {
  readonly values: Readonly<Record<string, ConfigValue>>;
  readonly changes: readonly ChangedValue[];
  readonly error?: unknown;
}

/** Adds many pasted values at once. The changes are shown before they are made. */
export function PasteValues({
  document: { format, content },
  secrets,
  take,
  onClose,
}: {
  readonly document: DocumentText;
  readonly secrets: SecretPaths;
  readonly take: (values: Readonly<Record<string, ConfigValue>>) => Promise<unknown>;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState<PastedKind>();
  const kind = chosen ?? kindOfPasted(text);
  const { values, changes, error } = useMemo(
    () => read(kind, text, { format, content }),
    [kind, text, format, content],
  );
  const taking = useMutation({
    mutationFn: () => take(values),
    onSuccess: onClose,
  });
  return (
    <section className="panel" style={{ marginBottom: 12 }} aria-label={say('pasteTitle')}>
      <div className="head row">
        <h2 className="grow">{say('pasteTitle')}</h2>
        <KindSelect kind={kind} choose={setChosen} />
        <TextFile onText={setText} />
      </div>
      <div className="body">
        <textarea
          className="field mono area"
          aria-label={say('pasteTitle')}
          placeholder={'RETRY_MAX=5\nretry.max=5\nretry: { max: 5 }'}
          autoFocus
          rows={8}
          value={text}
          onChange={({ target }) => setText(target.value)}
        />
        <Failure error={taking.error ?? error} />
        {text !== '' && error === undefined && changes.length === 0 && (
          <p className="dim">{say('pasteNothing')}</p>
        )}
        <Diff name="" changes={maskedChanges(changes, secrets)} />
        <div className="row">
          <WriteButton
            className="button primary"
            disabled={changes.length === 0 || taking.isPending}
            onClick={() => taking.mutate()}
          >
            {say('takeValues', { count: changes.filter(({ after }) => after !== undefined).length })}
          </WriteButton>
          <button type="button" className="button quiet" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </div>
    </section>
  );
}

/** The preview comes from the edit itself, so it also lists the keys that a pasted value replaces. */
function read(kind: PastedKind, text: string, { format, content }: DocumentText): Reading {
  if (text.trim() === '') return { values: {}, changes: [] };
  try {
    const present = parseStored(format, content).values;
    const edits = new Map(
      differenceOf(present, readPasted(kind, text)).flatMap(({ path, after }) =>
        after === undefined ? [] : [[path, after] as const],
      ),
    );
    const edited = parseStored(format, editDocument(format, content, edits)).values;
    const changes = differenceOf(present, edited).map(({ path, before, after }) => ({
      path,
      ...(before === undefined ? {} : { before }),
      ...(after === undefined ? {} : { after }),
    }));
    return { values: Object.fromEntries(edits), changes };
  } catch (error) {
    return { values: {}, changes: [], error };
  }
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
