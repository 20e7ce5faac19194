import { type DeclaredKey } from '@conclave/config-model';
import { useKeyDetail } from './key-warnings.js';

/** The completions of a key field. Secrets are left out, because they have a dialog that encrypts them. */
export function KeyOptions({ id, keys }: { readonly id: string; readonly keys: readonly DeclaredKey[] }) {
  const detailOf = useKeyDetail();
  return (
    <datalist id={id}>
      {keys
        .filter(({ secret }) => secret !== true)
        .map((key) => (
          <option key={key.path} value={key.path} label={detailOf(key)} />
        ))}
    </datalist>
  );
}
