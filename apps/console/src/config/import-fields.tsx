import { type Layout } from '@conclave/center-api/archive';
import { useTexts } from '../texts/texts.js';

export interface ImportSettings {
  readonly app?: string | undefined;
  readonly encoding?: string | undefined;
  readonly forceEncoding?: boolean | undefined;
  readonly layout?: Layout | undefined;
}

interface Props {
  readonly settings: ImportSettings;
  readonly disabled: boolean;
  readonly onChange: (changed: ImportSettings) => void;
}

const encodings = [
  'GBK',
  'Big5',
  'Shift_JIS',
  'EUC-KR',
  'Windows-1252',
  'Windows-1251',
  'UTF-16LE',
  'UTF-16BE',
];

/** The console's counterparts of `--layout`, `--encoding`, `--force-encoding` and `--app`. */
export function ImportFields({ settings, disabled, onChange }: Props) {
  const { app = '', encoding = '', forceEncoding = false, layout } = settings;
  const { say } = useTexts();
  const given = (value: string): string | undefined => (value === '' ? undefined : value);
  // Each change reads the source again, so the name is applied only when it is complete.
  const changeApp = (name: string): void => {
    if (name !== app) onChange({ app: given(name) });
  };
  return (
    <div className="row" style={{ flexWrap: 'wrap', gap: '8px 20px', margin: '12px 0' }}>
      <label className="row">
        {say('importLayout')}
        <select
          className="field"
          value={layout ?? ''}
          disabled={disabled}
          onChange={({ target }) => onChange({ layout: given(target.value) as Layout | undefined })}
        >
          <option value="">{say('importDetect')}</option>
          <option value="apollo">Apollo</option>
          <option value="nacos">Nacos</option>
          <option value="folder">Conclave</option>
        </select>
      </label>
      <label className="row">
        {say('importEncoding')}
        <select
          className="field"
          value={encoding}
          disabled={disabled}
          onChange={({ target }) => onChange({ encoding: given(target.value) })}
        >
          <option value="">UTF-8</option>
          {encodings.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      {encoding !== '' && (
        <label className="row">
          <input
            type="checkbox"
            checked={forceEncoding}
            disabled={disabled}
            onChange={({ target }) => onChange({ forceEncoding: target.checked })}
          />
          {say('importForceEncoding')}
        </label>
      )}
      <label className="row">
        {say('importApp')}
        <input
          className="field"
          defaultValue={app}
          disabled={disabled}
          placeholder={say('importAppHint')}
          onBlur={({ target }) => changeApp(target.value.trim())}
          onKeyDown={({ key, currentTarget }) => {
            if (key === 'Enter') changeApp(currentTarget.value.trim());
          }}
        />
      </label>
    </div>
  );
}
