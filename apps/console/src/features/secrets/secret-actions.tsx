import { type NamespaceName } from '@conclave/center-api';
import { type ConfigValue, dataKeyIdOf, isSealed, plainPath } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { center, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { RevealedDialog } from './revealed-dialog.js';

function useNamespaceName(): NamespaceName {
  const { env = '', app = '', namespace = '' } = useParams({ strict: false });
  return { env, app, namespace };
}

/** The buttons of a table row: encrypt a value, or change and reveal a secret. */
export function SecretActions({
  path,
  value,
  isSecret,
  onEdit,
}: {
  /** True for an encrypted value, and for cleartext that a config class marks as secret. */
  readonly isSecret: boolean;
  readonly path: string;
  readonly value: ConfigValue | undefined;
  readonly onEdit: () => void;
}) {
  const { say } = useTexts();
  const name = useNamespaceName();
  if (typeof value !== 'string' && typeof value !== 'number') return null;
  const isEncrypted = isSealed(String(value));
  return (
    <>
      {dataKeyIdOf(String(value)) !== undefined && <Reveal name={name} path={path} />}
      <WriteButton
        className={`way secret-action ${isSecret ? '' : 'on-demand'}`}
        needs={{ role: 'editor', scope: name }}
        aria-label={say(isEncrypted ? 'secretChangePath' : 'secretEncryptPath', { path: plainPath(path) })}
        onClick={onEdit}
      >
        {say(isEncrypted ? 'secretChange' : 'secretEncrypt')}
      </WriteButton>
    </>
  );
}

function Reveal({ name, path }: { readonly name: NamespaceName; readonly path: string }) {
  const { say } = useTexts();
  const { draft = null } = useQuery(read.namespace(name)).data ?? {};
  // A mutation, so that the value is neither cached nor fetched again.
  const { mutate, reset, data, error } = useWrite({
    mutationFn: () => center().secrets.reveal(name, draft === null ? { path } : { path, from: 'draft' }),
    gcTime: 0,
  });
  const title = say('secretRevealPath', { path: plainPath(path) });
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
        <RevealedDialog title={plainPath(path) || name.namespace} text={data.value} onClose={reset} />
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
