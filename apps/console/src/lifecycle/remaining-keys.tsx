import { useQuery } from '@tanstack/react-query';
import { center } from '../center.js';
import { Failure } from '../parts/failure.js';
import { useTexts } from '../texts/texts.js';

/** The keys that an app's purge leaves in the store. */
export function RemainingKeys({ app }: { readonly app: string }) {
  const { say } = useTexts();
  const { data, error } = useQuery({
    queryKey: ['remaining-keys', app],
    queryFn: () => center().lifecycle.remainingKeys(app),
    gcTime: 0,
  });
  if (data === undefined || data.count === 0) return <Failure error={error} />;
  const { count, keys, prefixes } = data;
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
