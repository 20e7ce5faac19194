import { type ImportChoice } from '@conclave/center-api/archive';
import { isEnvFile } from '@conclave/config-model';
import { useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { RequestedDrafts } from '../../features/approval/draft-requests.js';
import { center, queries } from '../../data/center.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { EnvFileFields, ImportFields, type ImportSettings } from './import-fields.js';
import { ImportPreview, type Preview } from './import-preview.js';

const archives = () => import('@conclave/center-api/archive');

interface Choice extends ImportSettings {
  readonly file?: File;
}

type OnProgress = (done: number, total: number) => void;

const choiceSettings: Readonly<Record<ImportChoice, ImportSettings>> = {
  env: { isDefaultEnv: false },
  overwrite: { overwrite: true },
  expand: { expand: true, expandAll: true },
  'no-expand': { expand: false, expandAll: false },
  secret: { encryptLikely: true },
  cleartext: { cleartext: true },
};

/** A decision about one file does not apply to the next one. */
const undecided: ImportSettings = {
  isDefaultEnv: true,
  overwrite: false,
  encryptLikely: false,
  cleartext: false,
  expand: undefined,
  expandAll: undefined,
};

const typedFields = ['app', 'namespace', 'secrets'] as const;

/** True for a single file whose name does not tell its app. The user has not entered the app yet, which is no error. */
function needsApp({ documents, rejected, skipped }: Preview): boolean {
  const [only, ...others] = [...rejected, ...skipped];
  return documents.length + others.length === 0 && only?.needsApp === true;
}

async function preview(
  env: string,
  file: File,
  settings: ImportSettings,
  onProgress: OnProgress,
): Promise<Preview> {
  const { archivedFiles, planImport, readSource, singleFile } = await archives();
  const envs = [env, ...(await center().envs()).map(({ name }) => name)];
  const archived = await archivedFiles(file.name, file, settings.encoding, settings.forceEncoding);
  const options = {
    ...settings,
    // These fields are hidden for other files.
    ...(isEnvFile(file.name)
      ? {}
      : { namespace: undefined, secrets: undefined, expand: undefined, expandAll: undefined }),
    env,
    envs,
    name: file.name,
    isSingleFile: archived === undefined,
    onProgress,
  };
  const source = await readSource(center(), archived ?? [singleFile(file.name, file)], options);
  const { documents, rejected } = await planImport(center(), source.documents, {
    env,
    create: true,
    overwrite: settings.overwrite,
    encryptLikely: settings.encryptLikely,
    cleartext: settings.cleartext,
    onProgress,
  });
  return { ...source, documents, rejected: [...source.rejected, ...rejected] };
}

/** Imports an archive or a single file as drafts. A table first shows what will happen to each file. */
export function ImportArchive({ env, onClose }: { readonly env: string; readonly onClose: () => void }) {
  const { say } = useTexts();
  const [choice, setChoice] = useState<Choice>({});
  const [progress, setProgress] = useState({ done: 0, total: 0 });
  const onProgress: OnProgress = (done, total) => setProgress({ done, total });
  const opening = useWrite({
    mutationFn: ({ file, ...settings }: Choice & { readonly file: File }) =>
      preview(env, file, settings, onProgress),
  });
  const importing = useWrite({
    mutationFn: async (planned: Preview): Promise<Preview> => {
      onProgress(0, drafted(planned).length);
      return { ...planned, ...(await (await archives()).writeImport(center(), planned, onProgress)) };
    },
    onSettled: () => queries.invalidateQueries(),
  });
  const choose = (next: Choice): void => {
    setChoice(next);
    importing.reset();
    onProgress(0, 0);
    if (next.file !== undefined) opening.mutate({ ...next, file: next.file });
  };
  const fields = {
    settings: choice,
    disabled: importing.isPending,
    onChange: (next: ImportSettings) => choose({ ...choice, ...next }),
  };
  const shown = importing.data ?? opening.data;
  // A click on the button also applies the field that it leaves. The earlier plan lacks that field's text.
  const isOutdated = typedFields.some((field) => opening.variables?.[field] !== choice[field]);
  const count = shown === undefined ? 0 : drafted(shown).length;
  return (
    <section className="panel" style={{ marginBottom: 16 }} aria-label={say('importTitle')}>
      <div className="head row">
        <h2 className="grow">{say('importTitle')}</h2>
        <FileButton
          disabled={importing.isPending}
          onChoose={(file) => choose({ ...choice, ...undecided, file })}
        />
        <button type="button" className="button quiet" onClick={onClose}>
          {say(importing.isSuccess ? 'importClose' : 'cancel')}
        </button>
      </div>
      <div className="body">
        <p className="dim">{choice.file?.name ?? say('importText', { env })}</p>
        <ImportFields {...fields} />
        {isEnvFile(choice.file?.name ?? '') && <EnvFileFields {...fields} />}
        <Failure error={opening.error ?? importing.error} />
        {opening.isPending && <p role="status">{say('importChecking', progress)}</p>}
        {shown !== undefined && needsApp(shown) && (
          <p className="notice" role="status">
            {say('importNeedsApp')}
          </p>
        )}
        {shown !== undefined && !needsApp(shown) && (
          <ImportPreview
            {...shown}
            env={env}
            onChoose={(chosen) => fields.onChange(choiceSettings[chosen])}
          />
        )}
        {shown !== undefined && count > 0 && !importing.isSuccess && (
          <RequestedDrafts names={drafted(shown)}>
            <WriteButton
              className="button primary"
              needs={{ role: 'editor', scope: { env } }}
              disabled={importing.isPending || isOutdated}
              onClick={() => importing.mutate(shown)}
            >
              {importing.isPending ? say('importSaving', progress) : say('importDocuments', { count })}
            </WriteButton>
          </RequestedDrafts>
        )}
        {importing.isSuccess && <p role="status">{say('imported', { count })}</p>}
      </div>
    </section>
  );
}

function drafted({ documents }: Preview): Preview['documents'] {
  return documents.filter(({ outcome }) => outcome !== 'same');
}

function FileButton({
  disabled,
  onChoose,
}: {
  readonly disabled: boolean;
  readonly onChoose: (file: File) => void;
}) {
  const { say } = useTexts();
  const open = (input: HTMLInputElement): void => {
    const file = input.files?.[0];
    if (file !== undefined) onChoose(file);
    // Without this, choosing the same file again would trigger no event.
    input.value = '';
  };
  return (
    <label className="button">
      {say('chooseFile')}
      <input type="file" className="hidden" disabled={disabled} onChange={({ target }) => open(target)} />
    </label>
  );
}
