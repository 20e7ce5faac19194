import { type RequestPeriod, type RequestSample, type WorkKind } from '@conclave/config-model';

/** Work that the HTTP servers of a process do not reveal. */
export type RecordedKind = Exclude<WorkKind, 'request' | 'probe'>;

/** Work is `rejected` for a fault of its caller or its data, like a request with a 4xx response. */
export const workResults = ['succeeded', 'rejected', 'failed'] as const;

export type WorkResult = (typeof workResults)[number];

/** The values of one document, by path. It must not change. */
export type ConfigValues = ReadonlyMap<string, unknown>;

/** Returns the documents that the application uses now. */
export type ConfigValuesSource = () => readonly ConfigValues[];

/** Counts finished work. A name is what the application has declared, such as a queue, without its kind. */
export interface WorkRecorder {
  /** @param errorCode for a failed query. */
  readonly record: (kind: RecordedKind, name: string, result: WorkResult, errorCode?: string) => void;
  /** Call it when a pool that was built with changed values begins to serve queries. */
  readonly noteRebuild: (pool: string) => void;
}

/**
 * The counts of the requests, health probes and other work of the application. Copies of the SDK share it, so it may
 * only gain members.
 */
export interface RequestSource extends Pick<WorkRecorder, 'noteRebuild'> {
  readonly record: (kind: RecordedKind, name: string, hasFailed: boolean, errorCode?: string) => void;
  readonly recordRejection: (kind: RecordedKind, name: string) => void;
  readonly sample: (period: RequestPeriod) => RequestSample;
  /** Call it when the values of the application change. */
  readonly noteChange: () => void;
  /** Outgoing calls are named by the keys of these documents, until the result is called. */
  readonly nameCallsBy: (source: ConfigValuesSource) => () => void;
  /** A stopping application fails its probes on purpose. They are not counted until the result is called. */
  readonly pauseProbes: () => () => void;
  readonly close: () => void;
}
