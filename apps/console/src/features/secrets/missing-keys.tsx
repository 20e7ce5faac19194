import { CenterError } from '@conclave/center-api';
import { OverrideField } from '../../parts/override-field.js';
import { useTexts } from '../../texts/texts.js';

export function isMissingKeys(error: unknown): boolean {
  return error instanceof CenterError && error.reason === 'missing-keys';
}

/** Offers the override after a release was blocked because instances lack a key. */
export function MissingKeys({
  error,
  override,
}: {
  readonly error: unknown;
  readonly override: (reason: string) => void;
}) {
  const { say } = useTexts();
  if (!isMissingKeys(error)) return null;
  return (
    <div className="row" style={{ marginBottom: 12 }}>
      <OverrideField
        label={say('missingKeysReason')}
        action={say('missingKeysRelease')}
        override={override}
      />
    </div>
  );
}
