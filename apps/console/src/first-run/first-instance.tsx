import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useEffect } from 'react';
import { basePath } from '../base-path.js';
import { follow, read } from '../center.js';
import { Copyable } from '../parts/copyable.js';
import { useTexts } from '../texts/texts.js';
import { type First } from './first-value.js';
import { installCommand, nestFile, placeOf } from './snippet.js';

/** Explains how a service reads the first value. The notice turns green when a service does. */
export function FirstInstance({ first }: { readonly first: First }) {
  const { say } = useTexts();
  const { env, app, namespace, path, value } = first;
  const { data: instances = [] } = useQuery(read.instances(env, app));
  const [running] = instances;
  const { file, module } = placeOf(first);
  useEffect(() => follow(env), [env]);
  return (
    <main className="narrow">
      <div className="title">
        <div className="grow">
          <h1>{say('waitTitle')}</h1>
          <p>{say('waitText', { app, env, value: `${namespace} ${path} = ${value}` })}</p>
        </div>
      </div>
      <h2>{say('inNest')}</h2>
      <Copyable text={installCommand(location.origin + basePath)} />
      <p className="small dim" style={{ margin: '12px 0 0' }}>
        <span className="mono">{file}</span>
      </p>
      <Copyable text={nestFile(location.host, first)} />
      <p className="small dim" style={{ margin: '12px 0 0' }}>
        <span className="mono">src/app.module.ts</span>
      </p>
      <Copyable
        text={`import { ${module} } from './${namespace}.module.js';\n\n// @Module({ imports: [${module}, …] })`}
      />
      <div className="panel body row" style={{ marginTop: 24, padding: '14px 16px' }} role="status">
        <span className={`dot ${running === undefined ? 'wait' : ''}`} style={{ width: 12, height: 12 }} />
        <div className="grow">
          <strong>
            {running === undefined ? say('waiting', { app }) : say('running', { instance: running.instance })}
          </strong>
          <div className="dim">{say(running === undefined ? 'waitingText' : 'runningText')}</div>
        </div>
        <Link
          to="/$env/$app/$namespace"
          params={{ env, app, namespace }}
          className={`button ${running === undefined ? '' : 'primary'}`}
        >
          {say('openConfig')}
        </Link>
      </div>
    </main>
  );
}
