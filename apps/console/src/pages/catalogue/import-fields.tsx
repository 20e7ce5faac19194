import { type Layout } from '@conclave/center-api/archive';
import { useRef } from 'react';
import { useTexts } from '../../texts/texts.js';
import { ExpandChoice, type Expansion } from '../../features/config/expand-choice.js';

export interface ImportSettings extends Expansion {
  readonly app?: string | undefined;
  readonly namespace?: string | undefined;
  readonly secrets?: readonly string[] | undefined;
  readonly encoding?: string | undefined;
  readonly forceEncoding?: boolean | undefined;
  readonly layout?: Layout | undefined;
  readonly encryptLikely?: boolean | undefined;
  readonly cleartext?: boolean | undefined;
  readonly overwrite?: boolean | undefined;
  /** False once the user has confirmed the environment of the page for this file. */
  readonly isDefaultEnv?: boolean | undefined;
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
      <NameField
        label={say('importApp')}
        hint={say('importAppHint')}
        value={app}
        disabled={disabled}
        onChange={(name) => onChange({ app: given(name) })}
      />
    </div>
  );
}

/** The console's counterparts of `--namespace`, `--secret` and `--expand`. */
export function EnvFileFields({ settings, disabled, onChange }: Props) {
  const { namespace = '', secrets = [] } = settings;
  const { say } = useTexts();
  return (
    <>
      <div className="row" style={{ flexWrap: 'wrap', gap: '8px 20px', margin: '12px 0' }}>
        <NameField
          label={say('importNamespace')}
          hint={say('importNamespaceHint')}
          value={namespace}
          disabled={disabled}
          onChange={(name) => onChange({ namespace: given(name) })}
        />
        <NameField
          label={say('importSecrets')}
          hint="DB_PASSWORD, JWT_SECRET"
          value={secrets.join(', ')}
          disabled={disabled}
          isWide
          onChange={(names) => onChange({ secrets: names.split(/[\s,，]+/).filter((name) => name !== '') })}
        />
      </div>
      <ExpandChoice value={settings} disabled={disabled} onChange={onChange} />
    </>
  );
}

/** Each change reads the source again, so a name is applied only when it is complete. */
function NameField({
  label,
  hint,
  value,
  disabled,
  isWide = false,
  onChange,
}: {
  readonly label: string;
  readonly hint: string;
  readonly value: string;
  readonly disabled: boolean;
  readonly isWide?: boolean;
  readonly onChange: (value: string) => void;
}) {
  const applied = useRef(value);
  const apply = (input: HTMLInputElement): void => {
    const text = input.value.trim();
    if (text === applied.current) return;
    applied.current = text;
    onChange(text);
  };
  return (
    <label className={isWide ? 'row grow' : 'row'}>
      {label}
      <input
        className={isWide ? 'field grow' : 'field'}
        defaultValue={value}
        disabled={disabled}
        placeholder={hint}
        onBlur={({ target }) => apply(target)}
        onKeyDown={({ key, currentTarget }) => {
          if (key === 'Enter') apply(currentTarget);
        }}
      />
    </label>
  );
}

function given(value: string): string | undefined {
  return value === '' ? undefined : value;
}
