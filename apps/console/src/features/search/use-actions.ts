import { useQuery } from '@tanstack/react-query';
import { useRouter } from '@tanstack/react-router';
import { useRequestRole } from '../../data/approval-queries.js';
import { read } from '../../data/center.js';
import { usePageDenial } from '../frame/page-denial.js';
import { pages, storePages } from '../frame/pages.js';
import { switchTheme } from '../../parts/theme.js';
import { useDenials } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type Hit } from './hit.js';
import { isMatch } from '../../parts/matching.js';

/** The pages of the console, and the actions that are available everywhere. */
export function useActions(env: string, words: readonly string[], showKeys: () => void): readonly Hit[] {
  const { say, switchLanguage } = useTexts();
  const router = useRouter();
  const { data: namespaces = [] } = useQuery(read.namespaces(env));
  const denialOf = useDenials();
  const role = useRequestRole(env);
  const pageDenial = usePageDenial();
  const drafted = namespaces.filter(({ draftSavedAt }) => draftSavedAt !== undefined);
  const release = [...new Set(drafted.map(({ app }) => app))].map((app) =>
    action(
      say('releaseDrafts', { app }),
      router.buildLocation({ to: '/$env/$app/-/release', params: { env, app } }).publicHref,
      denialOf({ role, scope: { env, app } }),
    ),
  );
  const catalogue = (open: 'new' | 'import'): string =>
    router.buildLocation({ to: '/$env/-/config', params: { env }, search: { open } }).publicHref;
  const elsewhere = [
    ...pages.map(({ name, section, to }) => ({
      ...page(name, say(name), router.buildLocation({ to, params: { env } })),
      ...(section !== name && { place: say(section) }),
      ...(name === 'releases' && { place: say('releasesText') }),
    })),
    ...storePages.map(({ name, section, to }) => ({
      ...page(name, say(`${name}Hit`), router.buildLocation({ to })),
      ...(section !== name && { place: say(section) }),
      denial: pageDenial(name),
    })),
  ];
  const always = [
    action(say('newApp'), catalogue('new'), denialOf({ role: 'admin', scope: { env: '*' } })),
    action(say('importTitle'), catalogue('import'), denialOf({ role: 'editor', scope: { env } })),
    action(say('theme'), switchTheme),
    action(say('otherLanguage'), switchLanguage),
    action(say('keys'), showKeys),
  ];
  const fits = ({ title, place = '' }: Hit): boolean => isMatch(`${title} ${place}`, words);
  return [...elsewhere.filter(fits), ...always.filter(fits), ...release.filter(fits)];
}

function page(name: string, title: string, { publicHref: go }: { readonly publicHref: string }): Hit {
  return { id: `page/${name}`, group: 'page', title, go };
}

function action(title: string, go: Hit['go'], denial?: string): Hit {
  return { id: `action/${title}`, group: 'action', title, go, denial };
}
