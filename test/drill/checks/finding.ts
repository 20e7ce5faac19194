export interface Finding {
  /** The same text for all violations of one rule. */
  readonly problem: string;
  readonly at: number;
  readonly evidence: string;
}

/** As in the logs of the pods. */
export function timeOf(at: number): string {
  return new Date(at).toISOString().slice(11);
}
