import './unsaved.css';
import { Link, useMatch } from '@tanstack/react-router';
import { type MouseEventHandler, type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';
import { keyOf, type UnsavedInput, useUnsavedInput } from './unsaved-drafts.js';

/** Links to the unsaved input that the open page does not show. */
export function UnsavedNotice(): ReactElement | null {
  const { say } = useTexts();
  const open = useMatch({
    from: '/gate/frame/$env/$app/$namespace',
    shouldThrow: false,
    select: ({ params, search }) => keyOf(params) + (search.view ?? 'table'),
  });
  const inputs = useUnsavedInput().filter(({ name, view }) => keyOf(name) + view !== open);
  if (inputs.length === 0) return null;
  // A save usually follows each navigation from an editor, and must not move the page for that moment.
  const isSaving = inputs.every(({ state }) => state === 'saving');
  return (
    <div className={isSaving ? 'hidden' : 'notice'} role="status" aria-label={say('unsavedTitle')}>
      {isSaving ? say('saveStatus_saving') : say('unsavedElsewhere')}
      {!isSaving && <UnsavedLinks inputs={inputs} />}
    </div>
  );
}

export function UnsavedLinks({
  inputs,
  onClick,
}: {
  readonly inputs: readonly UnsavedInput[];
  readonly onClick?: MouseEventHandler<HTMLAnchorElement>;
}): ReactElement {
  const { say } = useTexts();
  return (
    <ul className="unsaved-links">
      {inputs.map(({ name, view }) => (
        <li key={keyOf(name) + view}>
          <Link
            to="/$env/$app/$namespace"
            params={name}
            search={view === 'text' ? { view } : {}}
            onClick={onClick}
          >
            {say('unsavedPlace', { ...name, view: say(view) })}
          </Link>
        </li>
      ))}
    </ul>
  );
}
