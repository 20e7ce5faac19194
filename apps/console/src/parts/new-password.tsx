import { useId, useState } from 'react';
import { useTexts } from '../texts/texts.js';

/** The store refuses longer passwords, because its hash would ignore the rest. */
const bytesMax = 72;
const goodLength = 12;

function bytesOf(password: string): number {
  return new TextEncoder().encode(password).length;
}

export function isPossible(password: string): boolean {
  return password !== '' && bytesOf(password) <= bytesMax;
}

/** A field for a new password, which can be shown instead of being typed twice. */
export function NewPassword({
  label,
  value,
  set,
  autoFocus,
}: {
  readonly label: string;
  readonly value: string;
  readonly set: (password: string) => void;
  readonly autoFocus: boolean;
}) {
  const { say } = useTexts();
  const [isShown, setIsShown] = useState(false);
  const id = useId();
  const bytes = bytesOf(value);
  const isShort = value !== '' && [...value].length < goodLength;
  return (
    <div className="new-password">
      <label className="small dim" htmlFor={id}>
        {label}
      </label>
      <div className="row">
        <input
          id={id}
          className="field grow"
          type={isShown ? 'text' : 'password'}
          autoComplete="new-password"
          spellCheck={false}
          autoFocus={autoFocus}
          required
          aria-describedby={`${id}-hint`}
          aria-invalid={bytes > bytesMax}
          value={value}
          onChange={({ target }) => set(target.value)}
        />
        <label className="row">
          <input type="checkbox" checked={isShown} onChange={({ target }) => setIsShown(target.checked)} />
          {say('showPassword')}
        </label>
      </div>
      <div id={`${id}-hint`} role="status" className={bytes > bytesMax ? 'error' : 'small dim'}>
        {bytes > bytesMax
          ? say('passwordTooLong', { bytes, most: bytesMax })
          : say(isShort ? 'passwordShort' : 'passwordHint')}
      </div>
    </div>
  );
}
