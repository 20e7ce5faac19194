/** The signatures of open faults in the product. Tests tolerate them. Delete an entry with the fix of its fault. */
export const knownViolations: readonly string[] = [];
