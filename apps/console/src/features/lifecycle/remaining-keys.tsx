import { type RemainingKeys as Remaining } from '@conclave/center-api';
import { queryOptions } from '@tanstack/react-query';
import { center } from '../../data/center.js';
import { snapshot } from '../../data/freshness.js';
import { useTexts } from '../../texts/texts.js';

/** The keys that an app's purge leaves in the store. Null without an app. */
export const remainingKeysQuery = (app: string | undefined) =>
  queryOptions({
    queryKey: ['remaining-keys', app],
    queryFn: async () => (app === undefined ? null : center().lifecycle.remainingKeys(app)),
    ...snapshot,
  });

export function RemainingKeys({ remaining: { count, keys, prefixes } }: { readonly remaining: Remaining }) {
  const { say } = useTexts();
  if (count === 0) return null;
  return (
    <div className="lifecycle-part">
      <p>{say('remainingKeys', { total: count })}</p>
      <pre className="remaining-keys mono small" tabIndex={0}>
        {[...keys, ...(count > keys.length ? ['…'] : [])].join('\n')}
      </pre>
      <p>{say('remainingKeysRemedy')}</p>
      <pre className="remaining-keys mono small" tabIndex={0}>
        {prefixes.map((prefix) => `conclave del --prefix ${prefix}`).join('\n')}
      </pre>
    </div>
  );
}
