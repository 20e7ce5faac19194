import { type Language } from './texts.js';

const steps: readonly (readonly [Intl.RelativeTimeFormatUnit, number])[] = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
];

/** Creating a format is slow, and a table needs these for each row. */
const relativeFormats = perLanguage((language) => new Intl.RelativeTimeFormat(language, { numeric: 'auto' }));
const exactFormats = perLanguage(
  (language) => new Intl.DateTimeFormat(language, { dateStyle: 'medium', timeStyle: 'medium' }),
);

function perLanguage<Format>(create: (language: Language) => Format): Readonly<Record<Language, Format>> {
  return { en: create('en'), zh: create('zh') };
}

/** `Intl` writes `57秒钟前`. The console's Chinese uses the short unit and a space after a number: `57 秒前`. */
function spaced(text: string): string {
  return text.replace('秒钟', '秒').replace(/(\d)(\p{Script=Han})/u, '$1 $2');
}

/** Formats a past time as `3 minutes ago`, in the language of the page. */
export function ago(at: number, language: Language, now: number): string {
  const passed = Math.max(0, now - at);
  const [unit, length] = steps.find(([, each]) => passed >= each) ?? ['second', 1_000];
  if (passed < 1_000) return language === 'zh' ? '刚刚' : 'just now';
  return spaced(relativeFormats[language].format(-Math.round(passed / length), unit));
}

/** Formats a future time as `in 9 minutes`, in the language of the page. The last minute counts as one. */
export function until(at: number, language: Language, now: number): string {
  const minutes = Math.max(1, Math.ceil((at - now) / 60_000));
  return spaced(
    new Intl.NumberFormat(language, { style: 'unit', unit: 'minute', unitDisplay: 'long' }).format(minutes),
  );
}

/** The time of day, with the date if it is not today. */
export function clock(at: number, language: Language, now = Date.now()): string {
  const isToday = new Date(at).toDateString() === new Date(now).toDateString();
  return isToday
    ? new Intl.DateTimeFormat(language, { timeStyle: 'medium' }).format(at)
    : exact(at, language);
}

/** The exact time, in the time zone of the browser. */
export function exact(at: number, language: Language): string {
  return exactFormats[language].format(at);
}

/** Formats a time as `2026-03-01T14:05` in the time zone of the browser, for its input fields. */
export function localMinute(at: number): string {
  return localSecond(at).slice(0, -3);
}

export function localSecond(at: number): string {
  const offset = new Date(at).getTimezoneOffset() * 60_000;
  return new Date(at - offset).toISOString().slice(0, 19);
}
