import { type DraftDocument, type NamespaceName, type NamespaceState } from '@conclave/center-api';
import { type DraftConnection, type EditorContext } from './draft-connection.js';
import { OwnEdits } from './own-edits.js';
import { documentOf } from './stored-values.js';
import { TableEdits } from './table-edits.js';
import { TextEdits } from './text-edits.js';

/** Everything that this tab has typed into one draft. It outlives the components that show it. */
export class DraftEditor implements EditorContext {
  readonly name: NamespaceName;
  readonly table: TableEdits = new TableEdits(this);
  readonly text: TextEdits;
  readonly ownEdits: OwnEdits = new OwnEdits();
  private user: string | undefined;
  private writes = 0;

  constructor(
    state: NamespaceState,
    readonly connection: DraftConnection,
    readonly changed: () => void,
  ) {
    this.name = { env: state.env, app: state.app, namespace: state.namespace };
    this.text = new TextEdits(this, state);
    this.table.follow(documentOf(state));
  }

  /** Takes the state that the page shows. */
  follow(state: NamespaceState, user: string): void {
    this.user = user;
    this.table.follow(documentOf(state));
    this.text.follow(state);
    this.observe(state);
  }

  async write(
    send: () => Promise<DraftDocument>,
    paths: Iterable<string> | undefined,
  ): Promise<DraftDocument> {
    this.writes += 1;
    try {
      const draft = await send();
      this.ownEdits.wrote(draft, paths);
      return draft;
    } finally {
      this.writes -= 1;
      this.observe(this.connection.cached());
    }
  }

  /** Accepts that another save has overwritten an edit. */
  acceptOverwrite(path: string): void {
    this.ownEdits.forget(path);
    this.changed();
  }

  discardAll(): void {
    this.table.discardAll();
    this.text.discardAll();
  }

  private observe(state: NamespaceState | undefined): void {
    // Until its response arrives, a write of this tab looks like one from another tab.
    if (this.writes === 0 && state !== undefined && this.user !== undefined)
      this.ownEdits.observe(state, this.user);
    this.changed();
  }
}
