import { type RequestPeriod, type RequestSample } from '@conclave/config-model';

/** The counts of the HTTP requests that the application serves. */
export interface RequestSource {
  readonly sample: (period: RequestPeriod) => RequestSample;
  /** Call it when the configuration has changed. */
  readonly restartPast: () => void;
  readonly close: () => void;
}
