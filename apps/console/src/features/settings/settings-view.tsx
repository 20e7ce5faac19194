import { baseForSave, type NamespaceName, type NamespaceState, type SaveDraft } from '@conclave/center-api';
import { familyOf, formatRef } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { center, queries, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { DescriptionForm } from '../lifecycle/description-form.js';
import { ownerOf } from '../lifecycle/lifecycle-queries.js';
import { ObjectPanel } from '../lifecycle/object-actions.js';
import { useConnection } from '../../parts/connection.js';
import { Failure } from '../../parts/failure.js';
import { useDenial } from '../../parts/write-button.js';
import { SecretsPanel } from '../secrets/secrets-panel.js';
import { MakePublicDialog } from '../sharing/make-public-dialog.js';
import { usePrivateLinks } from '../sharing/private-links.js';
import { useTexts } from '../../texts/texts.js';
import { EnvExportPanel } from './env-export.js';
import { ExtendsList } from './extends-list.js';
import { converted, FormatChoice } from './format-choice.js';

/**
 * Changes the settings of a namespace: its description, whether others may extend it, what it extends, and
 * its format. The last two are part of the draft.
 */
export default function SettingsView({
  name,
  state,
}: {
  readonly name: NamespaceName;
  readonly state: NamespaceState;
}) {
  const { say } = useTexts();
  const { isLost } = useConnection();
  const { data: all = [] } = useQuery(read.namespaces(name.env));
  const denial = useDenial({ role: 'editor', scope: name });
  const own = formatRef(name);
  const { draft, current } = state;
  const content = draft?.content ?? current?.content ?? '';
  const below = draft?.extends ?? current?.extends ?? [];
  const saving = useWrite({
    mutationFn: async ({ format, ...change }: Pick<SaveDraft, 'format' | 'extends'>) =>
      center().saveDraft(name, {
        ...(format === undefined
          ? { content }
          : { format, content: converted(state.format, content, format) }),
        seen: draft?.revision ?? '0',
        ...baseForSave(state),
        ...change,
      }),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  const approved = usePrivateLinks(name.env).filter(
    ({ app, decision }) => app === name.app && decision === 'approved',
  );
  const extendable = all.filter(
    ({ app, namespace, isPublic, format }) =>
      formatRef({ app, namespace }) !== own &&
      (isPublic || app === name.app) &&
      familyOf(format) === familyOf(state.format),
  );
  return (
    <fieldset className="settings" disabled={isLost} title={isLost ? say('offline') : undefined}>
      <Failure error={saving.error} />
      <About
        key={own}
        name={name}
        state={state}
        description={all.find((each) => formatRef(each) === own)?.description}
      />
      <fieldset className="settings" disabled={denial !== undefined} title={denial}>
        <section className="panel">
          <h2>{say('extendsTitle')}</h2>
          <div className="body">
            <p className="dim">{say('extendsText')}</p>
            <ExtendsList
              chosen={below}
              there={[...new Set([...extendable, ...approved.map(({ base }) => base)].map(formatRef))]}
              choose={(refs) => saving.mutate({ extends: refs })}
            />
          </div>
        </section>
        <fieldset className="settings" disabled={draft?.conflicts !== undefined}>
          <FormatChoice format={state.format} choose={(format) => saving.mutate({ format })} />
        </fieldset>
      </fieldset>
      <EnvExportPanel name={name} state={state} />
      <SecretsPanel name={name} />
      <ObjectPanel env={name.env} object={{ kind: 'namespace', app: name.app, namespace: name.namespace }} />
    </fieldset>
  );
}

function About({
  name: { app, namespace },
  state,
  description = '',
}: {
  readonly name: NamespaceName;
  readonly state: NamespaceState;
  readonly description: string | undefined;
}) {
  const { say } = useTexts();
  const needs = ownerOf({ kind: 'app', app });
  const denial = useDenial(needs);
  const [isConfirming, setConfirming] = useState(false);
  const changing = useWrite({
    mutationFn: (change: { readonly isPublic?: boolean; readonly description?: string }) =>
      center().changeNamespace(app, namespace, change),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  return (
    <section className="panel">
      <h2>{say('aboutTitle')}</h2>
      <div className="body">
        <Failure error={changing.error} />
        <DescriptionForm
          description={description}
          needs={needs}
          isSaving={changing.isPending}
          save={(text) => changing.mutate({ description: text })}
        />
        <label className="row" style={{ marginTop: 12 }} title={denial}>
          <input
            type="checkbox"
            disabled={denial !== undefined}
            checked={state.isPublic}
            onChange={({ target }) =>
              target.checked ? setConfirming(true) : changing.mutate({ isPublic: false })
            }
          />
          {say('publicText')}
        </label>
        {isConfirming && (
          <MakePublicDialog
            name={{ app, namespace }}
            confirm={() => changing.mutate({ isPublic: true })}
            onClose={() => setConfirming(false)}
          />
        )}
      </div>
    </section>
  );
}
