import { CenterError } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, Navigate } from '@tanstack/react-router';
import { type FormEvent, useState } from 'react';
import { authorName, center, read, rememberAuthor } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { valueOf } from '../../parts/value-text.js';
import { WriteButton } from '../../parts/write-button.js';
import { SaveFailure, type SecretAnswer } from '../secrets/secret-question.js';
import { useTexts } from '../../texts/texts.js';
import { type TextKey } from '../../texts/en.js';
import { FirstInstance } from './first-instance.js';

export interface First {
  readonly name: string;
  readonly env: string;
  readonly app: string;
  readonly namespace: string;
  readonly path: string;
  readonly value: string;
}

const suggested: First = {
  name: '',
  env: 'dev',
  app: 'shop',
  namespace: 'billing',
  path: 'retry.max',
  value: '3',
};

const fields: readonly (readonly [keyof First, TextKey])[] = [
  ['name', 'whoField'],
  ['app', 'app'],
  ['env', 'env'],
  ['namespace', 'namespace'],
  ['path', 'key'],
  ['value', 'value'],
];

/** A form for the first value of the first app, which is released at once. */
export function FirstValue() {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const [first, setFirst] = useState<First>({ ...suggested, name: authorName() });
  const making = useWrite({ mutationFn: (answer: SecretAnswer) => release(first, answer) });
  const { data: envs = [] } = useQuery(read.envs());
  // A new environment needs the role for every app.
  const scope = { env: '*', app: envs.some(({ name }) => name === first.env) ? first.app : '*' };
  // The next page and its sample print the value.
  if (making.isSuccess && making.variables.encrypt !== undefined)
    return (
      <Navigate
        to="/$env/$app/$namespace"
        params={{ env: first.env, app: first.app, namespace: first.namespace }}
      />
    );
  if (making.isSuccess) return <FirstInstance first={first} />;
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (first.name.trim() !== '') rememberAuthor(first.name.trim());
    making.mutate({});
  };
  return (
    <main className="narrow">
      <NarrowTitle title={say('firstTitle')} text={say('firstText')} />
      <SaveFailure error={making.error} answer={making.mutate} />
      <form className="panel body form" onSubmit={submit}>
        {fields
          .filter(([field]) => field !== 'name' || session?.user === undefined)
          .map(([field, label]) => (
            <label key={field}>
              <span className="small dim">{say(label as 'app')}</span>
              <input
                className={`field ${field === 'name' ? '' : 'mono'}`}
                required
                autoFocus={field === 'name'}
                value={first[field]}
                onChange={({ target }) => setFirst({ ...first, [field]: target.value })}
              />
            </label>
          ))}
        <WriteButton
          needs={{ role: 'admin', scope }}
          type="submit"
          className="button primary"
          disabled={making.isPending}
        >
          {say('firstCreate')}
        </WriteButton>
      </form>
      {session?.needsLogin === false && (
        <p className="small dim" style={{ marginTop: 16 }}>
          {say('storeIsOpen')}
          {say('sentenceGap')}
          <Link to="/-/access" className="link">
            {say('secureIt')}
          </Link>
        </p>
      )}
    </main>
  );
}

/** An earlier attempt may have failed halfway, so each step accepts that it was already done. */
async function release({ env, app, namespace, path, value }: First, answer: SecretAnswer): Promise<void> {
  // The administrator of one app cannot create environments, but can use an existing one.
  const hasEnv = (await center().envs()).some(({ name }) => name === env);
  const steps = [
    ...(hasEnv ? [] : [() => center().createEnv({ name: env })]),
    () => center().createApp({ name: app }),
    () => center().createNamespace(app, { name: namespace }),
  ];
  for (const step of steps) {
    await step().catch((error: unknown) => {
      if (!(error instanceof CenterError) || error.code !== 'already-exists') throw error;
    });
  }
  await center().editDraft(
    { env, app, namespace },
    { set: { [path]: valueOf(value, undefined) }, ...answer },
  );
  await center().release({ env, documents: [{ app, namespace }] });
}
