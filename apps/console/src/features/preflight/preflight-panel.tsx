import './preflight.css';
import {
  hasValidatorExit,
  hiddenApp,
  hiddenAppCount,
  isBlocking,
  type MergedPreflightGroup,
  mergedPreflightGroups,
  type Preflight,
  type PreflightGroup,
  type PreflightOptions,
  type PreflightResource,
  requestPreflightGroupsMax,
} from '@conclave/center-api';
import { type ReactElement } from 'react';
import { ErrorText, useReasonText } from '../../parts/failure.js';
import { CommentField } from '../../parts/override-field.js';
import { NameList } from '../../parts/review.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { type PreflightQuery } from './use-preflight.js';
import { StartupReadNote } from '../instances/restart-note.js';

const tones = { passed: 'good', rejected: 'bad', 'partly-checked': 'warn', 'not-checked': 'warn' } as const;

export interface Decision {
  /** The override and acknowledgements that the user has entered. */
  readonly options: PreflightOptions;
  readonly setOptions: (options: PreflightOptions) => void;
}

/** The groups that need an override or acknowledgement: those that reject, and silent ones under enforcement. */
export function blockingGroups({ data }: PreflightQuery): readonly PreflightGroup[] {
  return (data?.preflight?.groups ?? []).filter(isBlocking);
}

/** The options for the release request; undefined while a group still blocks it. */
export function releaseOptions(
  query: PreflightQuery,
  entered: PreflightOptions,
): PreflightOptions | undefined {
  const blocking = blockingGroups(query);
  const override = entered.override?.trim() ?? '';
  if (blocking.some(({ isOtherApp }) => !isOtherApp))
    return override === '' ? undefined : { block: true, override };
  const acknowledge = [...new Set(blocking.map(({ app }) => app))];
  return acknowledge.every((app) => entered.acknowledge?.includes(app))
    ? { block: true, acknowledge }
    : undefined;
}

/** What running instances responded to the drafts. */
export function PreflightPanel({
  query,
  hasInstances,
  ...decision
}: Decision & { readonly query: PreflightQuery; readonly hasInstances: boolean }) {
  const { say } = useTexts();
  const { data, error, isFetching, isEnabled, repeat, connect } = query;
  const state = (error === null ? data?.preflight?.state : undefined) ?? 'not-checked';
  const groups = data?.preflight?.groups ?? [];
  const canConnect = groups.some(({ resources = [] }) =>
    resources.some(({ reason }) => reason === 'not-requested'),
  );
  // A user puts another instance at risk only after the page has shown what happened to the first.
  const checkAgain = (): void =>
    repeat(groups.some(({ isRemembered }) => isRemembered) ? { again: true } : {});
  const note =
    error === null ? (
      !hasInstances && groups.length === 0 && say('preflightNoInstances')
    ) : (
      <ErrorText error={error} />
    );
  return (
    <section className="panel preflight" aria-label={say('preflight')}>
      <div className="head row">
        <h2>{say('preflight')}</h2>
        <span className="grow" aria-live="polite">
          {isFetching ? (
            <span className="dim">{say('preflightRunning')}</span>
          ) : (
            <span className={`chip ${tones[state]}`}>{say(`preflight_${state}`)}</span>
          )}
        </span>
        {isEnabled && (
          <button type="button" className="button quiet" disabled={isFetching} onClick={checkAgain}>
            {say('preflightAgain')}
          </button>
        )}
      </div>
      {note !== false && <p className="body dim">{note}</p>}
      <div className="list">
        {mergedPreflightGroups(groups).map((group, at) => (
          <Group key={at} group={group} />
        ))}
      </div>
      {canConnect && connect !== undefined && (
        <div className="body row" style={{ flexWrap: 'wrap' }}>
          <button type="button" className="button" disabled={isFetching} onClick={connect}>
            {say('preflightConnect')}
          </button>
          <span className="small dim">{say('preflightConnectHint')}</span>
        </div>
      )}
      <Acceptance blocking={blockingGroups(query)} {...decision} />
    </section>
  );
}

/** A stored result, without controls. */
export function PreflightResult({
  title,
  result: { state, groups },
}: {
  readonly title: string;
  readonly result: Preflight;
}): ReactElement {
  const { say } = useTexts();
  return (
    <section className="panel preflight" aria-label={title}>
      <div className="head row">
        <h2>{title}</h2>
        <span className={`chip ${tones[state]}`}>{say(`preflight_${state}`)}</span>
      </div>
      <div className="list">
        {mergedPreflightGroups(groups).map((group, at) => (
          <Group key={at} group={group} />
        ))}
        {groups.length === requestPreflightGroupsMax && (
          <div className="small dim">{say('approvalPreflightLimit', { max: requestPreflightGroupsMax })}</div>
        )}
      </div>
    </section>
  );
}

function Group({ group }: { readonly group: MergedPreflightGroup }) {
  const { say } = useTexts();
  const reasonText = useReasonText();
  const { apps, hiddenApps, build, instances, state, reason, checkedBy, violations, isRequired } = group;
  const several =
    hiddenApps === undefined
      ? apps && say('appCount', { count: apps.length })
      : say('hiddenAppCount', { count: hiddenApps });
  const app = several ?? group.app;
  const restartPaths = group.restartKeys && [...new Set(group.restartKeys.map(({ path }) => path))];
  const uncheckedPaths = group.uncheckedKeys && [...new Set(group.uncheckedKeys.map(({ path }) => path))];
  const size = instances === 0 ? say('preflightDeclared') : say('instanceCount', { count: instances });
  const names = [app, build && say('preflightBuild', { build }), size];
  const notes = [
    group.isOtherApp && several === undefined && say('preflightOtherApp'),
    reason && say(`preflightReason_${reason}`),
    group.isRemembered
      ? say('preflightRemembered')
      : group.begunBy && say('preflightBegun', { instance: group.begunBy }),
    isRequired && say('preflightRequired'),
    state === 'rejected' &&
      !violations.some(({ isNew }) => isNew) &&
      (several === undefined ? say('preflightHidden', { app }) : say('preflightHiddenSeveral')),
    reason === undefined &&
      checkedBy.length > 0 &&
      say('preflightBy', { instances: checkedBy.join(say('listSeparator')) }),
    hasValidatorExit(group) && say('preflightExited'),
  ];
  return (
    <div>
      <div className="grow problem">
        <span>{names.filter(Boolean).join(' · ')}</span>
        {isBlocking(group) && <NameList names={apps ?? []} />}
        {violations.map(({ namespace, message, isNew }) => (
          <span key={`${namespace} ${message} ${isNew}`} className={isNew ? 'mono violation' : 'mono dim'}>
            {namespace !== undefined && `${namespace} · `}
            {isNew ? reasonText(message) : say('preflightKnown', { message })}
          </span>
        ))}
        {group.resources?.map((resource) => (
          <ResourceNote key={`${resource.namespace} ${resource.name}`} resource={resource} />
        ))}
        {restartPaths !== undefined && (
          <span>
            {restartPaths.length === 0
              ? say('preflightRestartHidden')
              : say(group.canRestart ? 'preflightRestartAutomatic' : 'preflightRestart', {
                  paths: pathsText(restartPaths, say),
                })}
          </span>
        )}
        <StartupReadNote paths={group.startupKeys?.map(({ path }) => path)} />
        {uncheckedPaths !== undefined && (
          <span style={{ color: 'var(--warn)' }}>
            {say('preflightUnchecked', { paths: pathsText(uncheckedPaths, say) })}
          </span>
        )}
        <span className="small dim">{notes.filter(Boolean).join(say('sentenceGap'))}</span>
      </div>
      <span className={`chip ${isRequired ? 'bad' : tones[state]}`}>{say(`preflight_${state}`)}</span>
    </div>
  );
}

/** A rejection has a violation instead. */
function ResourceNote({
  resource: { name, state, reason },
}: {
  readonly resource: PreflightResource;
}): ReactElement | null {
  const { say } = useTexts();
  if (state === 'passed') return <span>{say('preflightResource_passed', { name })}</span>;
  if (reason === undefined) return null;
  return <span style={{ color: 'var(--warn)' }}>{say(`preflightResource_${reason}`, { name })}</span>;
}

function Acceptance({
  blocking,
  options,
  setOptions,
}: Decision & { readonly blocking: readonly PreflightGroup[] }) {
  const { say } = useTexts();
  const { acknowledge = [], override = '' } = options;
  if (blocking.length === 0) return null;
  const rejecting = blocking.filter(({ state }) => state === 'rejected').map(({ app }) => app);
  if (blocking.some(({ isOtherApp }) => !isOtherApp)) {
    return (
      <div className="body acceptance">
        <p className="small dim">
          {say(rejecting.length > 0 ? 'preflightOverrideHint' : 'preflightSilentHint')}
        </p>
        <CommentField
          label={say('preflightOverride')}
          value={override}
          set={(reason) => setOptions({ ...options, override: reason })}
        />
      </div>
    );
  }
  const toggle = (app: string, isChecked: boolean): void =>
    setOptions({
      ...options,
      acknowledge: isChecked ? [...acknowledge, app] : acknowledge.filter((one) => one !== app),
    });
  return (
    <div className="body acceptance">
      {[...new Set(blocking.map(({ app }) => app))].map((app) => (
        <label key={app} className="row">
          <input
            type="checkbox"
            checked={acknowledge.includes(app)}
            onChange={({ target }) => toggle(app, target.checked)}
          />
          {app === hiddenApp
            ? say('preflightAcknowledgeHidden', {
                apps: say('hiddenAppCount', { count: hiddenAppCount(blocking) }),
              })
            : say(rejecting.includes(app) ? 'preflightAcknowledge' : 'preflightAcknowledgeSilence', { app })}
        </label>
      ))}
    </div>
  );
}
