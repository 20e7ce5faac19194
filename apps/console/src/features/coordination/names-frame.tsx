import './coordination.css';
import { type NamePage } from '@conclave/center-api';
import { type UseQueryResult } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type ReactNode, useState } from 'react';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useUrlText } from '../../parts/use-url-text.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { namePages, type NamesPage, usePageScope } from '../../data/coordination-queries.js';
import { KeyPrefixDialog } from './key-prefix-dialog.js';
import { NameCount } from './name-count.js';
import { useNamesSearch } from '../../data/names-search.js';

interface Props {
  readonly page: NamesPage;
  readonly result: UseQueryResult<NamePage<unknown>>;
  readonly panel?: ReactNode;
  /** The table. */
  readonly children: ReactNode;
}

/** The title, filters, empty state and pager that the four pages share. */
export function NamesFrame({ page, result, panel, children }: Props): ReactElement {
  const { say } = useTexts();
  const [isEditingPrefixes, setIsEditingPrefixes] = useState(false);
  const { data } = result;
  const { env, app } = usePageScope();
  return (
    <>
      {app === undefined ? (
        <div className="title">
          <h1 className="grow">{say(page)}</h1>
          <WriteButton className="button" needs="root" onClick={() => setIsEditingPrefixes(true)}>
            {say('keyPrefixes')}
          </WriteButton>
        </div>
      ) : (
        <AppPages {...{ env, app, page }} />
      )}
      <Filters page={page} />
      <Failure error={result.error} retry={() => void result.refetch()} />
      {result.isPending && <Skeleton />}
      {data !== undefined && (
        <>
          {data.incomplete.length > 0 && (
            <p className="notice">
              {say('namesIncomplete', { prefixes: data.incomplete.join(say('listSeparator')) })}
            </p>
          )}
          <div className="with-side">
            {data.items.length === 0 ? <Empty page={page} /> : children}
            {panel}
          </div>
          <Pager data={data} />
        </>
      )}
      {isEditingPrefixes && <KeyPrefixDialog onClose={() => setIsEditingPrefixes(false)} />}
    </>
  );
}

/** An app's tab lists only the names in its own scope, so it links to the others. */
function AppPages({
  env,
  app,
  page,
}: {
  readonly env: string;
  readonly app: string;
  readonly page: NamesPage;
}): ReactElement {
  const { say } = useTexts();
  return (
    <nav className="row names-tools" aria-label={say('coordination')}>
      {namePages.map((each) => (
        <Link
          key={each}
          className={each === page ? 'button' : 'button quiet'}
          to={`/$env/$app/-/${each}`}
          params={{ env, app }}
        >
          {say(each)}
          <NameCount page={each} />
        </Link>
      ))}
      <span className="grow" />
      <Link className="link" to={`/$env/-/${page}`} params={{ env }}>
        {say('homeAllScopes')}
      </Link>
    </nav>
  );
}

function Filters({ page }: { readonly page: NamesPage }): ReactElement {
  const { say } = useTexts();
  const { search, go } = useNamesSearch();
  const field = useUrlText(search.filter ?? '', (filter) => go({ filter, after: undefined }));
  const flag = page === 'jobs' ? 'problems' : 'contended';
  return (
    <div className="row names-tools">
      <input
        className="field"
        type="search"
        aria-label={say('findNames')}
        placeholder={say('findNames')}
        {...field}
      />
      {page !== 'services' &&
        [undefined, true as const].map((value) => (
          <button
            key={String(value)}
            type="button"
            className="chip"
            aria-pressed={search[flag] === value}
            onClick={() => go({ [flag]: value, after: undefined })}
          >
            {say(value === undefined ? 'all' : page === 'jobs' ? 'jobsWithProblems' : `${page}Contended`)}
          </button>
        ))}
    </div>
  );
}

function Empty({ page }: { readonly page: NamesPage }): ReactElement {
  const { say } = useTexts();
  const { filter, contended, problems, after } = useNamesSearch().search;
  const empty = usePageScope().app === undefined ? (`${page}Empty` as const) : 'homeScopeEmpty';
  const isFiltered = (filter ?? contended ?? problems ?? after) !== undefined;
  return (
    <div className="sheet empty grow names-empty">
      <p>{say(isFiltered ? 'namesNoMatch' : empty)}</p>
      {!isFiltered && <p className="small">{say('namesHint')}</p>}
    </div>
  );
}

function Pager({ data: { items, total, next } }: { readonly data: NamePage<unknown> }): ReactElement | null {
  const { say } = useTexts();
  const { search, go } = useNamesSearch();
  if (next === undefined && search.after === undefined) return null;
  return (
    <div className="row names-pager">
      <button
        type="button"
        className="button"
        disabled={search.after === undefined}
        onClick={() => go({ after: undefined })}
      >
        {say('namesFirstPage')}
      </button>
      <button
        type="button"
        className="button"
        disabled={next === undefined}
        onClick={() => go({ after: next })}
      >
        {say('namesNextPage')}
      </button>
      <span className="dim">{say('namesShown', { shown: items.length, total })}</span>
    </div>
  );
}
