import { isNarrower, type SignInRestriction } from '@conclave/center-api';
import { type ReactElement, useId, useState } from 'react';
import { useTexts } from '../../texts/texts.js';

type List = keyof SignInRestriction;

interface RestrictionForm {
  readonly typed: Readonly<Record<List, string>>;
  readonly set: (list: List, text: string) => void;
  /** Only the edited lists. The center keeps the others. */
  readonly changes: Partial<SignInRestriction>;
  readonly isNarrowed: boolean;
}

const labels = { allowedDomains: 'ssoDomains', allowedGroups: 'ssoGroups' } as const;
const lists = ['allowedDomains', 'allowedGroups'] as const;

/** Each name has its own line, because a group's name can contain commas and spaces. */
export function useRestriction(stored: Partial<SignInRestriction> = {}): RestrictionForm {
  const { allowedDomains = [], allowedGroups = [] } = stored;
  // Another user's change must not make a list look edited, because saving would then undo that change.
  const [initial] = useState({
    allowedDomains: allowedDomains.join('\n'),
    allowedGroups: allowedGroups.join('\n'),
  });
  const [typed, setTyped] = useState(initial);
  const edited = lists.filter((list) => typed[list] !== initial[list]);
  const changes = Object.fromEntries(edited.map((list) => [list, linesOf(typed[list])]));
  return {
    typed,
    set: (list, text) => setTyped((before) => ({ ...before, [list]: text })),
    changes,
    isNarrowed: isNarrower({ allowedDomains, allowedGroups, ...changes }, stored),
  };
}

function linesOf(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
}

export function RestrictionFields({ form }: { readonly form: RestrictionForm }): ReactElement {
  const { say } = useTexts();
  const id = useId();
  return (
    <>
      <div className="field-pair">
        {lists.map((list) => (
          <div key={list} className="text-field">
            <label className="small dim" htmlFor={id + list}>
              {say(labels[list])}
            </label>
            <textarea
              id={id + list}
              className="field name-lines"
              rows={2}
              spellCheck={false}
              aria-describedby={id}
              value={form.typed[list]}
              onChange={({ target }) => form.set(list, target.value)}
            />
          </div>
        ))}
        <p id={id} className="small dim">
          {say('ssoRestrictionHint')}
        </p>
      </div>
      {form.isNarrowed && <p className="notice">{say('ssoNarrowed')}</p>}
    </>
  );
}
