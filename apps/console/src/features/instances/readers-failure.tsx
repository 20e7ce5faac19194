import { type ReactElement } from 'react';
import { Failure } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { type Readers } from '../../data/instance-queries.js';

/** Without this, a page that could not load its instances would look as if none had a problem. */
export function ReadersFailure({ error, retry }: Pick<Readers, 'error' | 'retry'>): ReactElement {
  return <Failure title={useTexts().say('readersNotKnown')} error={error} retry={retry} />;
}
