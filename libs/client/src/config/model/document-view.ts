import { type ConfigTree, type ConfigValue, type DocumentFormat } from '@conclave/config-model';
import { type Revision } from '../../base/entry.js';
import { type Freshness } from '../../watch/state.js';

/** Whether the configuration is up to date. */
export type ConfigFreshness = Freshness;

/** The sources of a value, highest precedence first. The order is fixed. A pinned document counts as `override`. */
export type ConfigSource = 'override' | 'environment' | 'server' | 'cache' | 'module' | 'default';

export interface ValueOrigin {
  readonly source: ConfigSource;
  /**
   * The namespace that contains the value, as `app/namespace`. It is either the requested one, or a public
   * one that it extends.
   */
  readonly namespace?: string;
  /** The gray rule that selected the value, if any. */
  readonly gray?: string;
  /** True if the value is encrypted in the document. The view has the decrypted value. */
  readonly secret?: true;
}

/** The effective document of a namespace, after inheritance and gray release rules. It is frozen. */
export interface DocumentView {
  /** The namespace without the app if it belongs to this client's app, and otherwise `app/namespace`. */
  readonly namespace: string;
  /** False when nothing was released in the namespace. The document is empty then. */
  readonly exists: boolean;
  /** The current release. Empty if there is none, and for plain keys. */
  readonly release: string;
  /** The SHA-256 of the release's content as 64 hexadecimal digits, or empty. */
  readonly sha256: string;
  /** The gray rule that selected the release. */
  readonly gray?: string;
  readonly format: DocumentFormat;
  /** The values by dotted path. A document of plain text has one value, under the empty path. */
  readonly values: ReadonlyMap<string, ConfigValue>;
  readonly origins: ReadonlyMap<string, ValueOrigin>;
  /** The values as a tree; empty for plain text. */
  readonly tree: ConfigTree;
  /**
   * The text as it was released. If the document merges several documents, the text is generated from the values.
   * Secrets stay encrypted in it.
   */
  readonly text: string;
  /** The revision that last changed one of the documents behind this view. */
  readonly revision: Revision;
  /** The freshness at the moment of the emission. `status$` reports later changes. */
  readonly freshness: ConfigFreshness;
}

/** The status of a namespace in this process. */
export interface NamespaceStatus {
  /** The release that this process uses. */
  readonly release: string;
  /** `rejected` means that a newer release could not be applied, and `release` is the last valid one. */
  readonly state: 'applied' | 'rejected' | 'loading' | 'missing';
  /** Why a release was rejected or cannot be read. With `applied`: the store was replaced, and lacks a release in use. */
  readonly error?: string;
  /** Names a change handler that has failed and not succeeded since, with its error's name and code. */
  readonly failure?: string;
  readonly freshness: ConfigFreshness;
}
