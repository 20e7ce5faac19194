import i18next, { type TFunction } from 'i18next';
import { initReactI18next, useTranslation } from 'react-i18next';
import { en, type TextKey } from './en.js';
import { zh } from './zh.js';

export type Language = 'en' | 'zh';

const stored = localStorage.getItem('conclave.language');
const preferred: Language = navigator.language.startsWith('zh') ? 'zh' : 'en';

await i18next.use(initReactI18next).init({
  resources: { en: { translation: en }, zh: { translation: zh } },
  lng: stored === 'en' || stored === 'zh' ? stored : preferred,
  fallbackLng: 'en',
  keySeparator: false,
  // React already escapes the texts.
  interpolation: { escapeValue: false },
});

/** Creating a format is slow, and every component that shows a text needs one. */
const numberFormats: Readonly<Record<Language, Intl.NumberFormat>> = {
  en: new Intl.NumberFormat('en'),
  zh: new Intl.NumberFormat('zh'),
};

type Plain<Key extends string> = Key extends `${infer Base}_one` | `${infer Base}_other` ? Base : Key;

/** Returns a text with its numbers and names filled in. */
export type Say = (key: Plain<TextKey>, values?: Readonly<Record<string, string | number>>) => string;

export function useTexts(): {
  readonly say: Say;
  readonly language: Language;
  readonly switchLanguage: () => void;
} {
  const { t, i18n } = useTranslation();
  const language: Language = i18n.language === 'zh' ? 'zh' : 'en';
  return {
    say: sayWith(t, language),
    language,
    switchLanguage: () => {
      const next = language === 'en' ? 'zh' : 'en';
      localStorage.setItem('conclave.language', next);
      document.documentElement.lang = next;
      void i18n.changeLanguage(next);
    },
  };
}

/**
 * Formats numbers in the language of the page. `count` also selects the plural form, so the texts format it
 * themselves.
 */
function sayWith(t: TFunction, language: Language): Say {
  const { format } = numberFormats[language];
  return (key, values = {}) => {
    const texts = Object.entries(values).map(
      ([name, value]) =>
        [name, typeof value === 'number' && name !== 'count' ? format(value) : value] as const,
    );
    return t(key, Object.fromEntries(texts));
  };
}

document.documentElement.lang = i18next.language;
