/** It is unconditional, because standalone centers do not register, so no center knows the releases of all others. */
export function olderCentersWarning(accepted: string): string {
  return `config centers of earlier releases ignore this restriction and accept ${accepted}; if one still runs, upgrade it`;
}
