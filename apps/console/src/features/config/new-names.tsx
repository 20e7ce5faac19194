import { type DocumentFormat, documentFormats } from '@conclave/config-model';
import { useNavigate } from '@tanstack/react-router';
import { type FormEvent, type ReactNode, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { ownerOf } from '../lifecycle/lifecycle-queries.js';
import { Ask } from '../../parts/ask.js';
import { ErrorText } from '../../parts/failure.js';
import { type Needs, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

export function NewApp({ env, onClose }: { readonly env: string; readonly onClose: () => void }) {
  const { say } = useTexts();
  const navigate = useNavigate();
  return (
    <NameForm
      title={say('newApp')}
      needs={(app) => ({ role: 'admin', scope: { env: '*', app: app || undefined, namespace: '*' } })}
      onClose={onClose}
      create={async (name) => {
        await center().createApp({ name });
        await queries.invalidateQueries({ queryKey: ['names'] });
        void navigate({ to: '/$env/$app/-/config', params: { env, app: name } });
      }}
    />
  );
}

export function NewNamespace({
  env,
  app,
  onClose,
}: {
  readonly env: string;
  readonly app: string;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const [format, setFormat] = useState<DocumentFormat>('yaml');
  return (
    <NameForm
      title={say('newNamespace')}
      needs={() => ownerOf({ kind: 'app', app })}
      onClose={onClose}
      create={async (namespace) => {
        await center().createNamespace(app, { name: namespace, format });
        await queries.invalidateQueries({ queryKey: ['config'] });
        void navigate({ to: '/$env/$app/$namespace', params: { env, app, namespace } });
      }}
    >
      <select
        className="field"
        aria-label={say('format')}
        value={format}
        onChange={(event) => setFormat(event.target.value as DocumentFormat)}
      >
        {documentFormats.map((each) => (
          <option key={each}>{each}</option>
        ))}
      </select>
    </NameForm>
  );
}

export function NameForm({
  title,
  needs,
  onClose,
  create,
  children,
}: {
  readonly title: string;
  readonly needs: (name: string) => Needs;
  readonly onClose: () => void;
  readonly create: (name: string) => Promise<void>;
  readonly children?: ReactNode;
}) {
  const { say } = useTexts();
  const [name, setName] = useState('');
  const making = useWrite({ mutationFn: create, onSuccess: onClose });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    making.mutate(name);
  };
  return (
    <Ask title={title} onClose={onClose}>
      <form className="row" onSubmit={submit}>
        <input
          className="field grow"
          aria-label={say('name')}
          placeholder={say('name')}
          value={name}
          onChange={(event) => setName(event.target.value)}
        />
        {children}
        <WriteButton
          needs={needs(name)}
          type="submit"
          className="button primary"
          disabled={name === '' || making.isPending}
        >
          {say('create')}
        </WriteButton>
      </form>
      {making.error !== null && (
        <div className="error" role="alert">
          <ErrorText error={making.error} />
        </div>
      )}
    </Ask>
  );
}
