import { type ReactElement } from 'react';

interface Props {
  readonly label: string;
  readonly isChecked: boolean;
  readonly set: (isChecked: boolean) => void;
}

export function Checkbox({ label, isChecked, set }: Props): ReactElement {
  return (
    <div>
      <label className="row">
        <input type="checkbox" checked={isChecked} onChange={({ target }) => set(target.checked)} />
        {label}
      </label>
    </div>
  );
}
