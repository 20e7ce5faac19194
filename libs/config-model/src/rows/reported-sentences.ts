// The facts that reports and stored events have only in a sentence. No other code reads the text of a report.

/** The job that a reason for being unhealthy names. */
export function jobInReason(reason: string): string | undefined {
  return /^the job '(.+)' threw /.exec(reason.slice(0, 300))?.[1];
}

/** The namespaces whose messages a rejection repeats, as `app/namespace`. */
export function siblingsInRejection(error: string): readonly string[] {
  const copies = error.matchAll(/it was released together with (\S+\/\S+), which was rejected: /g);
  return Array.from(copies, ([, sibling = '']) => sibling);
}

/** True for the violation of an instance that cannot decrypt a secret. */
export function isDecryptionFailure(violation: string): boolean {
  return violation.includes("' cannot be decrypted: ");
}
