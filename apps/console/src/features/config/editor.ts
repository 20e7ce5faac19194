import { json } from '@codemirror/lang-json';
import { yaml } from '@codemirror/lang-yaml';
import { type DocumentFormat } from '@conclave/config-model';
import { defaultHighlightStyle, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { type Extension, Transaction } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { basicSetup } from 'codemirror';

/** The colours of the editor are made for a white background. On a dark one they are mixed with white. */
const colours = HighlightStyle.define(
  defaultHighlightStyle.specs.map(({ color, ...spec }) =>
    typeof color === 'string'
      ? { ...spec, color: `light-dark(${color}, color-mix(in oklab, ${color} 35%, white))` }
      : spec,
  ),
);

const surfaces = EditorView.theme({
  '.cm-activeLine, .cm-activeLineGutter': {
    backgroundColor: 'color-mix(in srgb, var(--accent) 10%, transparent)',
  },
  '.cm-cursor': { borderLeftColor: 'var(--text)' },
  '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': {
    backgroundColor: 'color-mix(in srgb, var(--accent) 25%, transparent)',
  },
});

/** Shows a text that the user has not typed. Only the differing part is replaced, so the cursor keeps its place. */
export function showText(view: EditorView, text: string): void {
  const [before, after] = [view.state.doc.toString(), view.state.toText(text).toString()];
  if (before === after) return;
  const shortest = Math.min(before.length, after.length);
  let from = 0;
  while (from < shortest && before[from] === after[from]) from++;
  let tail = 0;
  while (from + tail < shortest && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  view.dispatch({
    changes: { from, to: before.length - tail, insert: after.slice(from, after.length - tail) },
    annotations: [Transaction.remote.of(true), Transaction.addToHistory.of(false)],
  });
}

/** The common extensions of all document editors. */
export function editorFor(format: DocumentFormat, label: string): readonly Extension[] {
  const language = format === 'yaml' ? yaml() : format === 'json' ? json() : [];
  return [
    syntaxHighlighting(colours),
    surfaces,
    basicSetup,
    language,
    EditorView.lineWrapping,
    EditorView.contentAttributes.of({ 'aria-label': label, 'data-edit': '' }),
  ];
}
