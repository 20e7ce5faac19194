import { allows, type LinkDecision, type PrivateLink } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { center, queries, read } from '../../data/center.js';
import { draftEvents, refreshed, settingsIntervalMs } from '../../data/freshness.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { MakePublicDialog } from './make-public-dialog.js';

export function usePrivateLinks(env: string): readonly PrivateLink[] {
  return (
    useQuery({
      queryKey: ['config', env, '/links'],
      queryFn: () => center().privateLinks(env),
      ...refreshed({ events: draftEvents, intervalMs: settingsIntervalMs }),
    }).data ?? []
  );
}

/** Lines for a `.list`, with the owner's choices. */
export function LinkLines({ links }: { readonly links: readonly PrivateLink[] }): readonly ReactElement[] {
  return links.map((link) => <LinkLine key={JSON.stringify([link.base, link.app])} link={link} />);
}

function LinkLine({ link }: { readonly link: PrivateLink }): ReactElement {
  const { say } = useTexts();
  const { env, base, app, namespaces, decision } = link;
  const name = namespaces.map((namespace) => `${app} / ${namespace}`).join(say('listSeparator')) || app;
  const text =
    decision === undefined ? 'linkPending' : decision === 'approved' ? 'linkApproved' : 'linkRejected';
  const { grants = [] } = useQuery(read.session()).data ?? {};
  return (
    <div>
      <span className={`dot ${decision === 'approved' ? 'good' : 'warn'}`} />
      <div className="grow">
        {say(text, { name, base: `${base.app} / ${base.namespace}` })}
        {allows(grants, 'viewer', { env, ...base }) && <Choices link={link} />}
      </div>
    </div>
  );
}

function Choices({ link: { env, base, app, decision } }: { readonly link: PrivateLink }): ReactElement {
  const { say } = useTexts();
  const [isConfirming, setConfirming] = useState(false);
  const deciding = useWrite({
    mutationFn: (choice: LinkDecision | 'public'): Promise<unknown> =>
      choice === 'public'
        ? center().changeNamespace(base.app, base.namespace, { isPublic: true })
        : center().decideLink({ env, ...base }, app, choice),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  const choice = (value: LinkDecision | 'public', label: string): ReactElement | false =>
    value !== decision && (
      <WriteButton
        className="button"
        needs={{
          role: 'admin',
          scope: value === 'public' ? { env: '*', app: base.app, namespace: '*' } : { env, ...base },
        }}
        title={
          value === 'rejected' ? undefined : say(value === 'public' ? 'makePublicHint' : 'sharedHistory')
        }
        disabled={deciding.isPending}
        onClick={() => (value === 'public' ? setConfirming(true) : deciding.mutate(value))}
      >
        {label}
      </WriteButton>
    );
  return (
    <>
      <div className="row" style={{ marginTop: 8, flexWrap: 'wrap' }}>
        {choice('approved', say('approveLink'))}
        {choice('rejected', say('rejectLink'))}
        {choice('public', say('makePublic'))}
      </div>
      <Failure error={deciding.error} />
      {isConfirming && (
        <MakePublicDialog
          name={base}
          confirm={() => deciding.mutate('public')}
          onClose={() => setConfirming(false)}
        />
      )}
    </>
  );
}

/** The links from and to one namespace, including approved ones, so that the owner can change a decision. */
export function NamespaceLinks({
  env,
  app,
  namespace,
}: Record<'env' | 'app' | 'namespace', string>): ReactElement | null {
  const { say } = useTexts();
  const links = usePrivateLinks(env).filter(
    (link) =>
      (link.base.app === app && link.base.namespace === namespace) ||
      (link.app === app && link.namespaces.includes(namespace)),
  );
  if (links.length === 0) return null;
  return (
    <section className="panel" style={{ marginBottom: 16, maxWidth: 720 }}>
      <h2>{say('privateLinks')}</h2>
      <div className="list">
        <LinkLines links={links} />
      </div>
    </section>
  );
}
