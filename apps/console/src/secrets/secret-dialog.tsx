import './secrets.css';
import { type NamespaceName } from '@conclave/center-api';
import { useMutation } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { center, queries } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Copyable } from '../parts/copyable.js';
import { Failure } from '../parts/failure.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';

interface SecretDialogProps {
  readonly name: NamespaceName;
  /** Undefined for a new key. */
  readonly path?: string;
  /** True when the path has a cleartext value, which is encrypted unless the user enters another. */
  readonly hasCleartext?: boolean;
  readonly onClose: () => void;
}

/** Sets a secret, or encrypts a present value. */
export function SecretDialog({ name, path: fixed, hasCleartext = false, onClose }: SecretDialogProps) {
  const { say } = useTexts();
  const [path, setPath] = useState(fixed ?? '');
  const [value, setValue] = useState('');
  const saving = useMutation({
    mutationFn: () => center().secrets.set(name, [value === '' ? { path } : { path, value }]),
    gcTime: 0,
    onSuccess: async ({ wasReleasedInCleartext }) => {
      await queries.invalidateQueries({ queryKey: ['config'] });
      if (!wasReleasedInCleartext) onClose();
    },
  });
  const [title] = useState(
    fixed === undefined
      ? say('addSecret')
      : say(hasCleartext ? 'secretEncryptPath' : 'secretChangePath', { path }),
  );
  if (saving.data?.wasReleasedInCleartext === true) return <CleartextAdvice {...{ name, title, onClose }} />;
  const isReady = (fixed !== undefined || path !== '') && (hasCleartext || value !== '');
  return (
    <Ask title={title} onClose={onClose}>
      <p className="dim">{say('secretHint')}</p>
      <div className="secret-form">
        <Failure error={saving.error} />
        {fixed === undefined && (
          <input
            className="field mono"
            aria-label={say('key')}
            placeholder="db.password"
            value={path}
            onChange={({ target }) => setPath(target.value)}
          />
        )}
        <textarea
          className="field mono"
          rows={3}
          aria-label={say('secretNewValue')}
          placeholder={say(hasCleartext ? 'secretKeepValue' : 'secretNewValue')}
          autoComplete="off"
          spellCheck={false}
          value={value}
          onChange={({ target }) => setValue(target.value)}
        />
        <div className="row">
          <WriteButton
            className="button primary"
            disabled={!isReady || saving.isPending}
            onClick={() => saving.mutate()}
          >
            {say('secretSave')}
          </WriteButton>
          <button type="button" className="button quiet" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </div>
    </Ask>
  );
}

function CleartextAdvice({
  name,
  title,
  onClose,
}: Pick<SecretDialogProps, 'name' | 'onClose'> & { readonly title: string }) {
  const { say } = useTexts();
  return (
    <Ask title={title} onClose={onClose}>
      <p role="status">{say('secretWasCleartext')}</p>
      <div className="row secret-buttons">
        <button type="button" className="button primary" onClick={onClose}>
          {say('secretDone')}
        </button>
        <Link to="/$env/$app/$namespace" params={name} search={{ view: 'settings' }} className="button quiet">
          {say('secretOpenSettings')}
        </Link>
      </div>
    </Ask>
  );
}

/** Shows a decrypted value or a key until the dialog closes. */
export function RevealedDialog({
  title,
  text,
  onClose,
}: {
  readonly title: string;
  readonly text: string;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  return (
    <Ask title={title} onClose={onClose}>
      <p className="dim">{say('secretRevealed')}</p>
      <Copyable text={text} />
      <div className="row secret-buttons">
        <button type="button" className="button" onClick={onClose}>
          {say('secretDone')}
        </button>
      </div>
    </Ask>
  );
}
