import { type NamespaceState } from '@conclave/center-api';
import { setParseCache } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { LRUCache } from 'lru-cache';
import { useLayoutEffect } from 'react';
import { authorName, read } from '../../data/center.js';
import { connectionTo } from './center-connection.js';
import { DraftEditor } from './draft-editor.js';
import { editorOf, useEditorState } from './unsaved-drafts.js';

// The rows, the conditions and the merges all read the same few versions of a document.
setParseCache(new LRUCache({ max: 4 }));

/** The editor of a namespace. It follows this state. */
export function useDraftEditor(state: NamespaceState): DraftEditor {
  const user = useQuery(read.session()).data?.user ?? authorName();
  const { env, app, namespace } = state;
  const editor = useEditorState(() =>
    editorOf(state, (changed) => new DraftEditor(state, connectionTo({ env, app, namespace }), changed)),
  );
  useLayoutEffect(() => editor.follow(state, user), [editor, state, user]);
  return editor;
}
