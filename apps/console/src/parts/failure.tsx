import { CenterError } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactNode } from 'react';
import { chineseError, chineseReason } from '../texts/center-errors.js';
import { type Language, useTexts } from '../texts/texts.js';
import { useShownError } from './shown-errors.js';

interface FailureProps {
  readonly error: unknown;
  /** Names what has failed, on a page that otherwise works. */
  readonly title?: string;
  readonly retry?: () => void;
  /** Further buttons. */
  readonly children?: ReactNode;
}

/** Shows an error with the message of the config center, which includes the remedy. */
export function Failure({ error, title, retry, children }: FailureProps) {
  const { say } = useTexts();
  if (error === null || error === undefined) return null;
  return (
    <div className="notice bad row question" role="alert">
      <span className="grow">
        {title !== undefined && <strong>{title} </strong>}
        <ErrorText error={error} />
      </span>
      {isDeleted(error) && (
        <Link to="/-/deleted" className="button">
          {say('showDeleted')}
        </Link>
      )}
      {retry !== undefined && !isDeleted(error) && (
        <button type="button" className="button" onClick={retry}>
          {say('tryAgain')}
        </button>
      )}
      {children}
    </div>
  );
}

/** An error's message in the language of the page. */
export function ErrorText({ error }: { readonly error: unknown }): string {
  useShownError(error);
  return errorText(error, useTexts().language);
}

export function errorText(error: unknown, language: Language): string {
  if (!(error instanceof Error)) return String(error ?? '');
  if (language === 'zh') return chineseError(error);
  // The page of deleted items does what the message's CLI commands do.
  return isDeleted(error) ? error.message.replace(/; [^;]*run: conclave [^;]*/g, '') : error.message;
}

function isDeleted(error: unknown): boolean {
  return error instanceof CenterError && error.reason === 'deleted';
}

/** Translates a reason that the center has put into a response. */
export function useReasonText(): (reason: string) => string {
  return useTexts().language === 'zh' ? chineseReason : (reason) => reason;
}

export function Skeleton({ rows = 6 }: { readonly rows?: number }) {
  const { say } = useTexts();
  return (
    <div role="status" aria-label={say('loading')}>
      {Array.from({ length: rows }, (_, at) => (
        <div key={at} className="skeleton" />
      ))}
    </div>
  );
}
