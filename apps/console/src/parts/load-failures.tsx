import { CenterError, failureStatus } from '@conclave/center-api';
import { notifyManager, type Query } from '@tanstack/react-query';
import { type ReactElement, useSyncExternalStore } from 'react';
import { queries } from '../data/center.js';
import { isOutage } from '../data/freshness.js';
import { useTexts } from '../texts/texts.js';
import { useConnection } from './connection.js';
import { errorText } from './failure.js';
import { isShownError, subscribeToShownErrors } from './shown-errors.js';

/** Reports the failed requests whose error no component displays. Their lists would otherwise look empty or current. */
export function LoadFailures(): ReactElement | null {
  const error = useSyncExternalStore(subscribe, firstUnreportedError);
  return error === undefined ? null : <Notice error={error} />;
}

/** It is separate because the connection's state takes a request, which is denied to a user without roles. */
function Notice({ error }: { readonly error: Error }): ReactElement | null {
  const { say, language } = useTexts();
  // The top bar reports a lost connection.
  if (useConnection().isLost) return null;
  return (
    <div className="notice bad row" role="alert">
      <span className="grow">
        <strong>{say('pageIncomplete')}</strong> {errorText(error, language)}
      </span>
      <button
        type="button"
        className="button"
        onClick={() => void queries.refetchQueries({ predicate: isUnreported })}
      >
        {say('tryAgain')}
      </button>
    </div>
  );
}

function subscribe(onChange: () => void): () => void {
  const ends = [
    queries.getQueryCache().subscribe(notifyManager.batchCalls(onChange)),
    subscribeToShownErrors(onChange),
  ];
  return () => {
    for (const end of ends) end();
  };
}

function firstUnreportedError(): Error | undefined {
  return queries.getQueryCache().getAll().find(isUnreported)?.state.error ?? undefined;
}

/** A response such as "forbidden" or "not found" is a result, which pages expect for some users and names. */
function isUnreported(query: Query): boolean {
  const { data, error } = query.state;
  if (error === null || !query.isActive() || isShownError(error)) return false;
  // The last response stays during an outage, and the query retries by itself.
  if (data !== undefined && isOutage(error)) return false;
  return !(error instanceof CenterError) || failureStatus[error.code] >= 500;
}
