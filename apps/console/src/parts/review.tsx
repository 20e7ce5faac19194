import {
  type ChangedSetting,
  type ChangedValue,
  type EffectGroup,
  effectGroups,
  type Reach,
  type ReviewedChange,
} from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { type ReactElement } from 'react';
import { TimedDiff } from './timed-diff.js';
import { useTexts } from '../texts/texts.js';
import { Diff } from './values.js';

const namedMax = 5;

interface DocumentChanges extends NamespaceRef {
  readonly changes?: readonly ChangedValue[];
  readonly settings?: readonly ChangedSetting[];
}

type DocumentDiffsProps = ReviewedChange & {
  readonly documents: readonly DocumentChanges[];
  /** The environment, to show when each key applies there. */
  readonly timedIn?: string | undefined;
};

/** The reach of a change, the changes of its namespaces, and their effects after inheritance. */
export function DocumentDiffs({ timedIn: env, ...change }: DocumentDiffsProps): ReactElement {
  const { say } = useTexts();
  const documents: readonly DocumentChanges[] = change.documents;
  return (
    <>
      <ReachText reach={change.reach} />
      {documents.map(({ changes = [], settings = [], ...ref }) => {
        const name = nameOf(ref);
        if (changes.length + settings.length === 0) {
          return (
            <p key={name} className="body">
              {say('approvalNoValues', { name })}
            </p>
          );
        }
        const diff = { name, changes, settings };
        return env === undefined ? (
          <Diff key={name} {...diff} />
        ) : (
          <TimedDiff key={name} of={{ ...ref, env }} {...diff} />
        );
      })}
      <Effects {...change} />
    </>
  );
}

export function ReachText({ reach }: { readonly reach: Reach | undefined }): ReactElement | null {
  const { say } = useTexts();
  if (reach === undefined) return null;
  const { apps, instances, hiddenApps } = reach;
  const counts = {
    apps: say('appCount', { count: apps }),
    instances: say('instanceCount', { count: instances }),
  };
  return (
    <p className="reach">
      <strong>{say('reach', counts)}</strong>
      {hiddenApps > 0 && say('sentenceGap') + say('reachHidden', { count: hiddenApps })}
    </p>
  );
}

/** Each effect after inheritance once, exceptions first. */
export function Effects(change: ReviewedChange): ReactElement[] {
  return effectGroups(change).map((group) => (
    <Effect
      key={nameOf(group.namespaces[0]!)}
      group={group}
      hasSeveralDocuments={change.documents.length > 1}
    />
  ));
}

function Effect({
  group: { kind, namespaces, changes, samePaths, unchangedPaths, isPartial },
  hasSeveralDocuments,
}: {
  readonly group: EffectGroup;
  readonly hasSeveralDocuments: boolean;
}): ReactElement {
  const { say } = useTexts();
  const names = namespaces.map(nameOf);
  const name = names.length === 1 ? names[0]! : say('effectNamespaces', { count: names.length });
  const title = say(`effect_${kind}`, { name });
  return (
    <section className="effective" aria-label={title}>
      <h3>
        {kind !== 'same' && <span className="dot warn" />}
        {title}
      </h3>
      {names.length > 1 && <NameList names={names} />}
      {changes.length > 0 && <Diff name="" changes={changes} />}
      <NameList label={say('effectUnchangedPaths')} names={unchangedPaths} />
      {(kind === 'different' || hasSeveralDocuments) && (
        <NameList label={say('effectSamePaths')} names={samePaths} />
      )}
      {isPartial && <p className="notice">{say('effectivePartial')}</p>}
    </section>
  );
}

/** Shows the first names, and the others on request. */
export function NameList({
  label,
  names,
}: {
  readonly label?: string;
  readonly names: readonly string[];
}): ReactElement | null {
  const { say } = useTexts();
  const join = (part: readonly string[]): string => part.join(say('listSeparator'));
  const first = (label === undefined ? '' : label + say('colon')) + join(names.slice(0, namedMax));
  if (names.length <= namedMax) return names.length === 0 ? null : <div className="name-list">{first}</div>;
  return (
    <details className="name-list">
      <summary>
        {first} <span className="link">{say('andMore', { count: names.length - namedMax })}</span>
      </summary>
      {join(names.slice(namedMax))}
    </details>
  );
}

export function nameOf({ app, namespace }: NamespaceRef): string {
  return `${app} / ${namespace}`;
}
