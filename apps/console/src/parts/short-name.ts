/** Replicas share the start of their names and differ at the end, so the middle is left out. */
export function shortName(name: string, lengthMax = 28): string {
  const characters = [...name];
  if (characters.length <= lengthMax) return name;
  const tail = Math.ceil((lengthMax - 1) / 2);
  return [...characters.slice(0, lengthMax - 1 - tail), '…', ...characters.slice(-tail)].join('');
}
