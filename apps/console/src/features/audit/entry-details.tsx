import './entry-details.css';
import { type ActivityEntry, auditedSettings } from '@conclave/center-api';
import { plainPath, type SettingChange, type SettingValue } from '@conclave/config-model';
import { type ReactElement } from 'react';
import { type Say, useTexts } from '../../texts/texts.js';

/** The settings that an action has changed, and the keys that match the filter. */
export function EntryDetails({
  entry: { settings = [], matches = [], namespaces = [] },
}: {
  readonly entry: ActivityEntry;
}): ReactElement {
  const { say } = useTexts();
  return (
    <>
      {settings.map((change) => (
        <div key={change.setting} className="small entry-detail">
          {settingText(change, say)}
        </div>
      ))}
      {matches.map(({ app, namespace, path, editedBy }) => (
        <div key={`${app}/${namespace}/${path}`} className="small entry-detail">
          {say('auditChanged') + say('colon')}
          {namespaces.length > 1 && `${app} / ${namespace} `}
          <span className="mono">{plainPath(path)}</span>
          {editedBy !== undefined && ` · ${say('approvalEditedBy', { name: editedBy })}`}
        </div>
      ))}
    </>
  );
}

function settingText({ setting, before, after }: SettingChange, say: Say): string {
  // A later version can audit other settings.
  const known = auditedSettings.find((each) => each === setting);
  const label = (known === undefined ? setting : say(`auditSetting_${known}`)) + say('colon');
  if ((before ?? after) === undefined) return label + say('auditSecretChanged');
  return `${label}${valueText(before, say)} → ${valueText(after, say)}`;
}

function valueText(value: SettingValue | undefined, say: Say): string {
  if (typeof value === 'boolean') return say(value ? 'auditOn' : 'auditOff');
  return String(value ?? '–');
}
