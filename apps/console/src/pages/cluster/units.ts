const byteUnits: readonly string[] = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Rounds to three significant digits, but never drops digits of the integer part. */
export function formatNumber(value: number, language: string): string {
  const digits = value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 };
  return new Intl.NumberFormat(language, digits).format(value);
}

export function formatBytes(bytes: number, language: string): string {
  const power = Math.min(byteUnits.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${formatNumber(bytes / 1_024 ** power, language)} ${byteUnits[power]}`;
}

export function formatMs(ms: number, language: string): string {
  return ms < 1_000 ? `${formatNumber(ms, language)} ms` : `${formatNumber(ms / 1_000, language)} s`;
}

export function formatRoughTime(seconds: number, language: string): string {
  const [unit, length] =
    seconds >= 2 * 86_400 ? ['day', 86_400] : seconds >= 2 * 3_600 ? ['hour', 3_600] : ['minute', 60];
  return new Intl.NumberFormat(language, { style: 'unit', unit, unitDisplay: 'long' }).format(
    Math.max(1, Math.round(seconds / length)),
  );
}
