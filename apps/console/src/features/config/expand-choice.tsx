import { useTexts } from '../../texts/texts.js';

export interface Expansion {
  readonly expand?: boolean | undefined;
  readonly expandAll?: boolean | undefined;
}

interface ExpandChoiceProps {
  readonly value: Expansion;
  readonly disabled?: boolean;
  readonly onChange: (value: Expansion) => void;
}

/** The console's counterparts of `--expand` and `--expand-all`. The second implies the first. */
export function ExpandChoice({ value, disabled = false, onChange }: ExpandChoiceProps) {
  const { expand = false, expandAll = false } = value;
  const { say } = useTexts();
  return (
    <div className="row" style={{ flexWrap: 'wrap', gap: '8px 20px', margin: '12px 0' }}>
      <label className="row">
        <input
          type="checkbox"
          checked={expand}
          disabled={disabled}
          onChange={({ target }) => onChange({ expand: target.checked, expandAll: false })}
        />
        {say('importExpand')}
      </label>
      <label className="row">
        <input
          type="checkbox"
          checked={expandAll}
          disabled={disabled}
          onChange={({ target }) => onChange({ expand: true, expandAll: target.checked })}
        />
        {say('importExpandAll')}
      </label>
    </div>
  );
}
