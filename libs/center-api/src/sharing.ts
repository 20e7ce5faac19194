import { type ConfigValue, type DocumentFormat } from '@conclave/config-model';
import { type EffectiveChange, type Reach } from './namespace.js';

/** What the owner of a private namespace decided about another app's links to it. */
export type LinkDecision = 'approved' | 'rejected';

/** An app that extends another app's private namespace, or has the owner's approval to do so. */
export interface PrivateLink {
  readonly env: string;
  /** The private namespace. */
  readonly base: { readonly app: string; readonly namespace: string };
  /** The extending app. */
  readonly app: string;
  /** The extending namespaces, as far as the caller can view them. */
  readonly namespaces: readonly string[];
  /** Absent until the owner decides. */
  readonly decision?: LinkDecision;
}

export interface DecideLink {
  readonly decision: LinkDecision;
}

/** A value that comes from an extended namespace. */
export interface InheritedValue {
  readonly path: string;
  readonly value: ConfigValue;
  /** The value has cleartext at a secret path of its origin. Mask it when you show it. */
  readonly isSecret?: true;
  readonly origin: { readonly app: string; readonly namespace: string };
}

/** A document merged over the current releases of the namespaces that it extends. */
export interface EffectiveConfig {
  readonly format: DocumentFormat;
  /** The merged text. It has no comments if anything was merged. */
  readonly content: string;
  readonly inherited: readonly InheritedValue[];
  /** Extended namespaces whose values are left out because the caller cannot view them. */
  readonly hiddenBases: readonly { readonly app: string; readonly namespace: string }[];
  /** For a draft: what its release would change in each affected namespace that you can view. */
  readonly effective?: readonly EffectiveChange[];
  /** For a draft, when other namespaces extend the changed ones, or other apps read them. */
  readonly reach?: Reach;
}
