export interface Point {
  readonly at: number;
  /** Undefined leaves a gap in the line. */
  readonly value: number | undefined;
}

export interface Scale {
  readonly from: number;
  readonly to: number;
  readonly max: number;
}

/** The smallest of 1, 2 or 5 times a power of ten that is at least `value`. */
export function roundAxis(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 2, 5].find((step) => step * power >= value) ?? 10) * power;
}

/** The smallest power of two that is at least `bytes`. */
export function roundByteAxis(bytes: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(1, bytes)));
}

/** The horizontal position of a time, from 0 to 100. */
export function positionOf(at: number, { from, to }: Scale): number {
  return Math.max(0, (100 * (at - from)) / (to - from));
}

/** An SVG path in a box of 100 × 100. Each segment starts with a zero-length line, so a lone point is visible. */
export function linePath(points: readonly Point[], scale: Scale): string {
  return points
    .map(({ at, value }, index) => {
      if (value === undefined) return '';
      const position = `${positionOf(at, scale).toFixed(2)} ${(100 - (100 * value) / scale.max).toFixed(2)}`;
      return points[index - 1]?.value === undefined ? `M${position}h0` : `L${position}`;
    })
    .join('');
}
