import { type ConclaveClient } from '@conclave/client';

/** One job at one size, on one member. */
export interface Order {
  readonly job: string;
  readonly size: number;
  readonly address: string;
  /** The prefix of the job's keys. It ends with a slash. */
  readonly prefix: string;
  /** The user's token, when authentication is on. */
  readonly token?: string | undefined;
}

/** An order with a connected client. The client's key prefix is `prefix`. */
export interface Stage extends Order {
  readonly client: ConclaveClient;
}

/** Counts what a job has handled. It runs after the measurement, and must return the size. */
export type Count = () => number | Promise<number>;

/** The measured part of a job. */
export type Work = () => Promise<Count>;

/** A job of the SDK or the server that has a size. */
export interface Job {
  readonly name: string;
  readonly usualSize: number;
  /** The folder that the user may read and write, if the job has keys outside its prefix. */
  readonly folder?: string;
  /** Writes the keys that the job needs. Jobs with the same function get a copy of the same data. */
  readonly fill?: (stage: Stage) => Promise<void>;
  /** Runs in the job's process, before the measurement. */
  readonly prepare: (stage: Stage) => Work | Promise<Work>;
}
