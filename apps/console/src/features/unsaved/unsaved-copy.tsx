import { type NamespaceName } from '@conclave/center-api';
import { plainPath, secretMask } from '@conclave/config-model';
import { type ReactElement } from 'react';
import { Copyable } from '../../parts/copyable.js';
import { textOf } from '../../parts/value-text.js';
import { useTexts } from '../../texts/texts.js';
import { type DraftEditor } from './draft-editor.js';
import { findEditor, keyOf, useUnsavedInput } from './unsaved-drafts.js';

/** Shows the unsaved input of a namespace that can no longer be edited, so that the user can copy it. */
export function UnsavedCopy({ name }: { readonly name: NamespaceName }): ReactElement | null {
  const { say } = useTexts();
  const hasInput = useUnsavedInput().some((input) => keyOf(input.name) === keyOf(name));
  const editor = findEditor(name);
  if (!hasInput || editor === undefined) return null;
  return (
    <section className="panel competing" aria-label={say('unsavedTitle')}>
      <h2>{say('unsavedTitle')}</h2>
      <div className="body">
        <p className="dim">{say('unsavedCopy')}</p>
        {textsOf(editor).map((text, at) => (
          <Copyable key={at} text={text} />
        ))}
        <button
          type="button"
          className="button"
          style={{ marginTop: 12 }}
          onClick={() => editor.discardAll()}
        >
          {say('unsavedDiscardAll')}
        </button>
      </div>
    </section>
  );
}

function textsOf({ text, table: { forms, pending } }: DraftEditor): readonly string[] {
  const { cell, add, paste, secret } = forms;
  const lines = [
    ...pending.map(
      ({ path, value, choices }) =>
        `${plainPath(path)}: ${choices?.encrypt === undefined ? textOf(value) : secretMask}`,
    ),
    cell?.text === undefined ? '' : `${plainPath(cell.path)}: ${cell.text}`,
    add?.path || add?.text ? `${add.path}: ${add.text}` : '',
    secret?.text ? `${secret.path}: ${secretMask}` : '',
  ];
  const texts = [text.state === 'saved' ? '' : text.document.content, lines.filter(Boolean).join('\n')];
  return [...texts, paste?.text ?? ''].filter(Boolean);
}
