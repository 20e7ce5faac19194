import './first-run.css';
import { Link } from '@tanstack/react-router';
import { lazy, type ReactNode, Suspense, useEffect, useState } from 'react';
import { follow } from '../../data/live-connection.js';
import { TokenDialog } from '../access/token-dialog.js';
import { basePath } from '../../data/base-path.js';
import {} from '../../data/center.js';
import { useReaders } from '../../data/instance-queries.js';
import { ReadersFailure } from '../instances/readers-failure.js';
import { takenBy } from '../../data/taking.js';
import { Copyable } from '../../parts/copyable.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { appAdmin, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type First } from './first-value.js';
import { endpointOf, installCommand, moduleImport, modulePath, nestFile } from './snippet.js';

const Highlighted = lazy(() => import('./highlighted.js'));

/** Explains how a service reads the first value. The status turns green when a service does. */
export function FirstInstance({ first }: { readonly first: First }) {
  const { say } = useTexts();
  const { env, app, namespace, path, value } = first;
  const [isCreating, setIsCreating] = useState(false);
  const [hasUrl, setHasUrl] = useState(false);
  useEffect(() => follow(env), [env]);
  return (
    <main className="narrow first-run">
      <NarrowTitle
        title={say('waitTitle')}
        text={say('waitText', { app, namespace, env, value: `${path} = ${value}` })}
      />
      <Status first={first}>
        <WriteButton needs={appAdmin(first)} className="button" onClick={() => setIsCreating(true)}>
          {say('urlCreate')}
        </WriteButton>
      </Status>
      {isCreating && (
        <TokenDialog of={{ app, env }} onUrl={() => setHasUrl(true)} onClose={() => setIsCreating(false)} />
      )}
      <ol>
        <li>
          <h2>{say('stepInstall')}</h2>
          <Copyable text={installCommand(location.origin + basePath)} />
        </li>
        <li>
          <h2>{say('stepCreate', { file: modulePath(first) })}</h2>
          <TypeScript code={nestFile(hasUrl ? undefined : endpointOf(location), first)} />
        </li>
        <li>
          <h2>{say(hasUrl ? 'stepImportUrl' : 'stepImport', { file: 'src/app.module.ts' })}</h2>
          <TypeScript code={moduleImport(first)} />
        </li>
      </ol>
    </main>
  );
}

function TypeScript({ code }: { readonly code: string }) {
  return (
    <Copyable text={code}>
      <Suspense fallback={code}>
        <Highlighted code={code} />
      </Suspense>
    </Copyable>
  );
}

/** Only an instance that applied this namespace counts as a success, not any instance of the app. */
function Status({
  first: { env, app, namespace },
  children,
}: {
  readonly first: First;
  readonly children: ReactNode;
}) {
  const { say } = useTexts();
  const { groups, error: failure, retry } = useReaders(env, [{ app, namespace }], app);
  const reports = groups.flatMap(({ first: each }) =>
    takenBy(each, { app, namespace }).map(({ state, error }) => ({ instance: each.instance, state, error })),
  );
  const applied = reports.find(({ state }) => state === 'applied');
  const rejected = reports.find(({ state }) => state === 'rejected');
  const [tone, title, text] =
    applied !== undefined
      ? ['good', say('running', { instance: applied.instance }), say('runningText')]
      : rejected !== undefined
        ? ['bad', say('firstRejected', { instance: rejected.instance }), rejected.error]
        : ['wait', say('waiting', { app }), say('waitingText')];
  return (
    <div className={`panel row status ${tone}`} role="status">
      <span className={`dot ${tone}`} />
      <div className="grow">
        <strong>{title}</strong>
        <div className="dim">{text}</div>
        <ReadersFailure error={failure} retry={retry} />
      </div>
      {children}
      <Link
        to="/$env/$app/$namespace"
        params={{ env, app, namespace }}
        className={`button ${tone === 'good' ? 'primary' : ''}`}
      >
        {say('openConfig')}
      </Link>
    </div>
  );
}
