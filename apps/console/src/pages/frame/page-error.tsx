import { type ReactElement } from 'react';
import { Failure } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';

/** Pages load on demand, which fails while the member restarts. Browsers retry a failed import only after a reload. */
export function PageError({ error }: { readonly error: unknown }): ReactElement {
  const { say } = useTexts();
  return (
    <>
      <Failure error={say('pageFailed')} retry={() => location.reload()} />
      <p className="small dim">{String(error)}</p>
    </>
  );
}
