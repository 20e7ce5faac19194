import { useTexts } from '../../texts/texts.js';

/** The environment setting that lets silence block a release too. */
export function EnforcePreflight({
  isEnforced,
  denial,
  onChange,
}: {
  readonly isEnforced: boolean;
  readonly denial: string | undefined;
  readonly onChange: (isEnforced: boolean) => void;
}) {
  const { say } = useTexts();
  return (
    <div className="lifecycle-part">
      <label className="row" title={denial}>
        <input
          type="checkbox"
          checked={isEnforced}
          disabled={denial !== undefined}
          onChange={({ target }) => onChange(target.checked)}
        />
        {say('enforcePreflight')}
      </label>
      <p className="small dim">{say('enforcePreflightHint')}</p>
    </div>
  );
}
