/** True for the names with which a new environment is marked as production by default. */
export function isProductionName(name: string): boolean {
  return /^prod(uction)?$/i.test(name);
}
