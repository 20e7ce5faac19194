import { type DocumentFormat } from '@conclave/config-model';
import { type Int64 } from './namespace.js';

export interface Env {
  readonly name: string;
  readonly isProduction: boolean;
  /** True when silence in preflight blocks a release too; otherwise absent. */
  readonly enforcePreflight?: boolean;
  readonly description?: string;
  /** False when the name was never declared, and is known only because configuration exists under it. */
  readonly isDeclared: boolean;
}

export interface App {
  readonly name: string;
  readonly description?: string;
  readonly isDeclared: boolean;
}

/** A namespace of an app, as lists show it. */
export interface NamespaceSummary {
  readonly app: string;
  readonly namespace: string;
  readonly format: DocumentFormat;
  readonly isPublic: boolean;
  readonly isDeclared: boolean;
  readonly description?: string;
  /** The current release; absent if nothing was released in this environment. */
  readonly release?: Int64;
  /** The number of paths that the draft changes; 0 without a draft. */
  readonly draftChanges: number;
  readonly draftSavedAt?: number;
  /** True for a public namespace in which the caller has no role. Its draft is not shown. */
  readonly isReadOnly?: true;
}

/** A name is `[a-z0-9][a-z0-9._-]{0,62}`. */
export interface NewName {
  readonly name: string;
  /**
   * True for a name that was imported from another config center. It is kept unchanged, and may be any string of up to
   * 255 bytes.
   */
  readonly isImported?: boolean;
}

export interface CreateEnv extends NewName {
  /** Default: true for the names `prod` and `production`. */
  readonly isProduction?: boolean;
  readonly description?: string;
}

/** The fields to change. All others stay as they are. */
export interface ChangeEnv {
  /** Also blocks a release if instances do not respond, and an undo or emergency restore that they reject. */
  readonly enforcePreflight?: boolean;
  readonly isProduction?: boolean;
  /** An empty string removes the description. */
  readonly description?: string;
  /** The position in the list of environments, from 1. A number beyond the end of the list moves it to the end. */
  readonly position?: number;
}

export interface ChangeApp {
  /** An empty string removes the description. */
  readonly description?: string;
}

export interface CreateApp extends NewName {
  readonly description?: string;
}

export interface CreateNamespace extends NewName {
  /** The format; default yaml. */
  readonly format?: DocumentFormat;
  readonly isPublic?: boolean;
  readonly description?: string;
}

/** The fields to change. All others stay as they are. */
export interface ChangeNamespace {
  readonly isPublic?: boolean;
  /** An empty string removes the description. */
  readonly description?: string;
}

/** Information about this center and its store. */
export interface CenterInfo {
  readonly version: string;
  readonly clusterId: string;
  /** True when this center has the master key, or can generate it. */
  readonly canEncrypt: boolean;
  /** The maximum number of namespaces in one release, and of bytes in one document. */
  readonly limits: {
    readonly documents: number;
    readonly documentBytes: number;
    /** The levels of nesting in a document. */
    readonly depth: number;
    /** The paths in one edit. */
    readonly editPaths: number;
    /** The namespaces that one namespace extends. */
    readonly bases: number;
  };
}
