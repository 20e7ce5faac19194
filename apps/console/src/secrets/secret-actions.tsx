import { type NamespaceName } from '@conclave/center-api';
import { type ConfigValue, dataKeyIdOf, isSealed } from '@conclave/config-model';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { useState } from 'react';
import { center, read } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Failure } from '../parts/failure.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { RevealedDialog, SecretDialog } from './secret-dialog.js';

function useNamespaceName(): NamespaceName {
  const { env = '', app = '', namespace = '' } = useParams({ strict: false });
  return { env, app, namespace };
}

export function AddSecret() {
  const { say } = useTexts();
  const name = useNamespaceName();
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <WriteButton
        className="button quiet"
        needs={{ role: 'editor', scope: name }}
        onClick={() => setIsOpen(true)}
      >
        + {say('addSecret')}
      </WriteButton>
      {isOpen && <SecretDialog name={name} onClose={() => setIsOpen(false)} />}
    </>
  );
}

/** The buttons of a table row: encrypt a value, or change and reveal a secret. */
export function SecretActions({
  path,
  value,
}: {
  readonly path: string;
  readonly value: ConfigValue | undefined;
}) {
  const { say } = useTexts();
  const name = useNamespaceName();
  const [isOpen, setIsOpen] = useState(false);
  if (typeof value !== 'string' && typeof value !== 'number') return null;
  const isEncrypted = isSealed(String(value));
  return (
    <>
      {dataKeyIdOf(String(value)) !== undefined && <Reveal name={name} path={path} />}
      <WriteButton
        className={`way secret-action ${isEncrypted ? '' : 'on-demand'}`}
        needs={{ role: 'editor', scope: name }}
        aria-label={say(isEncrypted ? 'secretChangePath' : 'secretEncryptPath', { path })}
        onClick={() => setIsOpen(true)}
      >
        {say(isEncrypted ? 'secretChange' : 'secretEncrypt')}
      </WriteButton>
      {isOpen && (
        <SecretDialog name={name} path={path} hasCleartext={!isEncrypted} onClose={() => setIsOpen(false)} />
      )}
    </>
  );
}

function Reveal({ name, path }: { readonly name: NamespaceName; readonly path: string }) {
  const { say } = useTexts();
  const { draft = null } = useQuery(read.namespace(name)).data ?? {};
  // A mutation, so that the value is neither cached nor fetched again.
  const { mutate, reset, data, error } = useMutation({
    mutationFn: () => center().secrets.reveal(name, draft === null ? { path } : { path, from: 'draft' }),
    gcTime: 0,
  });
  const title = say('secretRevealPath', { path });
  return (
    <>
      <WriteButton
        className="way secret-action"
        needs={{ role: 'revealer', scope: name }}
        aria-label={title}
        onClick={() => mutate()}
      >
        {say('secretReveal')}
      </WriteButton>
      {data !== undefined && (
        <RevealedDialog title={path || name.namespace} text={data.value} onClose={reset} />
      )}
      {error !== null && (
        <Ask title={title} onClose={reset}>
          <Failure error={error} />
          <button type="button" className="button" onClick={reset}>
            {say('cancel')}
          </button>
        </Ask>
      )}
    </>
  );
}
