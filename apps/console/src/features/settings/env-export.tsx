import { type NamespaceName, type NamespaceState } from '@conclave/center-api';
import { type EnvFileExport } from '@conclave/center-api/archive';
import { type ReactElement, useState } from 'react';
import { center } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { download } from '../../parts/download.js';
import { Failure } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';

/** The console's counterpart of `conclave config export --format dotenv`. */
export function EnvExportPanel({
  name,
  state: { current },
}: {
  readonly name: NamespaceName;
  readonly state: NamespaceState;
}): ReactElement | null {
  const { say } = useTexts();
  const [effective, setEffective] = useState(false);
  const exporting = useWrite({ mutationFn: () => downloadEnvFile(name, effective) });
  if (current === null || current.format === 'text') return null;
  const { missingBases = [] } = exporting.data ?? {};
  return (
    <section className="panel">
      <h2>{say('export')}</h2>
      <div className="body">
        <p className="dim">{say('exportEnvText')}</p>
        <Failure error={exporting.error} />
        {missingBases.length > 0 && (
          <div className="notice" role="status">
            {say('exportEnvMissingBases', { names: missingBases.join(say('listSeparator')) })}
          </div>
        )}
        <div className="row" style={{ flexWrap: 'wrap', gap: '8px 20px', marginTop: 12 }}>
          <button
            type="button"
            className="button"
            disabled={exporting.isPending}
            onClick={() => exporting.mutate()}
          >
            {say('exportEnv')}
          </button>
          {current.extends.length > 0 && (
            <label className="row">
              <input
                type="checkbox"
                checked={effective}
                onChange={({ target }) => setEffective(target.checked)}
              />
              {say('exportEnvEffective')}
            </label>
          )}
        </div>
      </div>
    </section>
  );
}

/** Browsers remove a leading dot from a file name. An import maps this name back to the namespace. */
async function downloadEnvFile(name: NamespaceName, effective: boolean): Promise<EnvFileExport> {
  const { readEnvExport } = await import('@conclave/center-api/archive');
  const exported = await readEnvExport(center(), name, { effective });
  download(`${name.namespace}.env`, new Blob([exported.content], { type: 'application/octet-stream' }));
  return exported;
}
