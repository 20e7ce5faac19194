import { type NamespaceName } from '@conclave/center-api';
import { useSyncExternalStore } from 'react';
import { type DraftEditor } from './draft-editor.js';

/** `saving`: all input is on its way to the center. `unsaved`: some of it has not been sent, or was not accepted. */
export type SaveState = 'saved' | 'saving' | 'unsaved';

/** A tab of a namespace whose input is not in the draft. */
export interface UnsavedInput {
  readonly name: NamespaceName;
  readonly view: 'table' | 'text';
  readonly state: SaveState;
}

/** The editors of this browser tab. They exist only in memory, because their text can be a secret in cleartext. */
const editors = new Map<string, DraftEditor>();
const listeners = new Set<() => void>();
let unsaved: readonly UnsavedInput[] = [];

export function findEditor(name: NamespaceName): DraftEditor | undefined {
  return editors.get(keyOf(name));
}

/** @param create gets the function with which the editor reports its changes. */
export function editorOf(name: NamespaceName, create: (changed: () => void) => DraftEditor): DraftEditor {
  const editor = findEditor(name) ?? create(notify);
  editors.set(keyOf(name), editor);
  return editor;
}

export function hasUnsavedInput(): boolean {
  return unsaved.length > 0;
}

export function discardUnsavedInput(): void {
  for (const editor of editors.values()) editor.discardAll();
  editors.clear();
  notify();
}

/** Renders a component again when a part of an editor changes. `select` must not create an object. */
export function useEditorState<Part>(select: () => Part): Part {
  return useSyncExternalStore(onEditorChange, select);
}

export function useUnsavedInput(): readonly UnsavedInput[] {
  return useEditorState(() => unsaved);
}

export function keyOf({ env, app, namespace }: NamespaceName): string {
  return JSON.stringify([env, app, namespace]);
}

export function onEditorChange(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

function notify(): void {
  const next = [...editors.values()]
    .flatMap((editor) =>
      (['table', 'text'] as const).map((view) => ({ name: editor.name, view, state: editor[view].state })),
    )
    .filter(({ state }) => state !== 'saved');
  if (JSON.stringify(next) !== JSON.stringify(unsaved)) unsaved = next;
  for (const listener of listeners) listener();
}
