import { type AuditedSetting, auditedSettings } from '@conclave/center-api';
import { type SettingChange, type SettingValue } from '@conclave/config-model';

type Setting = SettingValue | readonly string[] | undefined;

/** A stored row, or any other object with settings. Its other fields never reach the audit log. */
export type Settings = Readonly<Partial<Record<AuditedSetting, Setting>>>;

/** The audit log records only that these have changed. */
const secretSettings: readonly AuditedSetting[] = ['clientSecret'];

/** The `settings` of an audit entry. Undefined when no setting has changed. */
export function changedSettings(
  before: Settings | undefined,
  after: Settings,
): readonly SettingChange[] | undefined {
  const changes = auditedSettings.flatMap((setting): readonly SettingChange[] => {
    const [from, to] = [before?.[setting], after[setting]].map(storedValue);
    // Rows omit some switches while they are off.
    const unset = typeof (from ?? to) === 'boolean' ? false : undefined;
    const change = { setting, before: from ?? unset, after: to ?? unset };
    if (change.before === change.after) return [];
    return [secretSettings.includes(setting) ? { setting } : change];
  });
  return changes.length === 0 ? undefined : changes;
}

function storedValue(setting: Setting): SettingValue | undefined {
  const value = typeof setting === 'object' ? setting.join(', ') : setting;
  return value === '' ? undefined : value;
}
