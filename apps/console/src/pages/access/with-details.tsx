import { type Securing } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode } from 'react';
import { read } from '../../data/center.js';
import { useStepKeys } from '../../parts/use-step-keys.js';
import { SidePanel, type Step } from '../../parts/side-panel.js';
import { useTexts } from '../../texts/texts.js';
import { AccessDialogs } from './access-dialogs.js';
import { useAccessSearch } from './access-search.js';
import { ProgramDetails } from './program-details.js';
import { groupPrograms, isProgramFound } from '../../features/access/program-groups.js';
import { TokenDetails } from './token-details.js';

/** Shows the details of the open line beside the page, and the dialogs over it. */
export function WithDetails({
  securing,
  children,
}: {
  readonly securing: Securing;
  readonly children: ReactNode;
}) {
  const { say } = useTexts();
  const { search, go } = useAccessSearch();
  const { open, filter = '' } = search;
  const { data: tokens = [] } = useQuery(read.appTokens());
  const groups = groupPrograms(securing.clients);
  const group = groups.find(({ id }) => id === open);
  const token = tokens.find(({ name }) => name === open);
  const lines =
    token === undefined
      ? groups.filter((each) => isProgramFound(each, filter)).map(({ id }) => id)
      : tokens.map(({ name }) => name);
  const step: Step = (by) => {
    const next = open === undefined ? undefined : lines[lines.indexOf(open) + by];
    return next === undefined ? undefined : () => go({ open: next });
  };
  const close = (): void => go({ open: undefined });
  useStepKeys(open === undefined ? undefined : step, close);
  return (
    <div className="with-side">
      <div className="grow access">{children}</div>
      {open !== undefined && (
        <SidePanel
          title={open}
          labels={{ previous: say('previousLine'), next: say('nextLine') }}
          step={step}
          close={close}
        >
          {group !== undefined && <ProgramDetails group={group} />}
          {token !== undefined && <TokenDetails token={token} />}
          {group === undefined && token === undefined && <div className="empty">{say('lineGone')}</div>}
        </SidePanel>
      )}
      <AccessDialogs />
    </div>
  );
}
