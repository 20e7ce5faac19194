import { useDenial } from '../../parts/write-button.js';

const rootPages: readonly string[] = ['access', 'users', 'signIn', 'webhooks'];

/** Returns a function that gives the reason why the user cannot open a page, if there is one. */
export function usePageDenial(): (page: string) => string | undefined {
  const denial = useDenial('root');
  return (page) => (rootPages.includes(page) ? denial : undefined);
}
