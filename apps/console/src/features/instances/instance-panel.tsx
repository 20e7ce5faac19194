import { type Instance, type InstanceNamespace, labelsOf, reportedVersion } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { SidePanel, type Step } from '../../parts/side-panel.js';
import { When } from '../../parts/when.js';
import { selectionLabel } from '../../parts/selection-label.js';
import { useTexts } from '../../texts/texts.js';
import { InstanceClaims } from './instance-claims.js';
import { InstanceStatus } from './instance-status.js';
import { InstanceValues } from './instance-values.js';
import { OutcomeNote } from './outcome-note.js';
import { displayOf } from './release-state.js';
import { RestartNote, StartupReadNote } from './restart-note.js';
import { keptText, versionText } from './version-text.js';

/** The state of one instance, its values with their sources, and the rest of its report. */
export function InstancePanel({
  name,
  instance,
  step,
  close,
}: {
  readonly name: string;
  /** Undefined when the instance is no longer running. */
  readonly instance: Instance | undefined;
  readonly step: Step;
  readonly close: () => void;
}) {
  const { say } = useTexts();
  return (
    <SidePanel
      title={instance?.instance ?? name}
      labels={{ previous: say('previousInstance'), next: say('nextInstance') }}
      step={step}
      close={close}
    >
      {instance === undefined ? <div className="empty">{say('gone')}</div> : <Facts instance={instance} />}
    </SidePanel>
  );
}

function Facts({ instance }: { readonly instance: Instance }) {
  const { say } = useTexts();
  const { app, env, address = '–', sdk, build, startedAt, namespaces } = instance;
  return (
    <>
      <div className="body explained" style={{ paddingBottom: 0 }}>
        <p>
          <InstanceStatus instance={instance} />
        </p>
        {instance.missingSince !== undefined && <p className="notice">{say('explainMissing')}</p>}
        <dl className="facts">
          <InstanceClaims page="locks" instance={instance} />
          <InstanceClaims page="elections" instance={instance} />
        </dl>
      </div>
      <InstanceValues instance={instance} />
      <div className="body">
        <dl className="facts">
          <dt>{say('app')}</dt>
          <dd>{app}</dd>
          <dt>{say('address')}</dt>
          <dd className="mono">{address}</dd>
          <dt>{say('labels')}</dt>
          <dd>{labelsOf(instance) || '–'}</dd>
          <dt>{say('explainBuild')}</dt>
          <dd>{build ?? say('notReported')}</dd>
          <dt>{say('sdk')}</dt>
          <dd>{sdk}</dd>
          <dt>{say('started')}</dt>
          <dd>{startedAt === undefined ? say('notReported') : <When at={startedAt} />}</dd>
        </dl>
      </div>
      {namespaces.map((running) => (
        <Running key={`${running.app}/${running.namespace}`} env={env} running={running} />
      ))}
    </>
  );
}

function Running({ env, running }: { readonly env: string; readonly running: InstanceNamespace }) {
  const { say } = useTexts();
  const { app, namespace, state, error, source, trial } = running;
  const { extends: below = [], overridden = [] } = running;
  const kept = keptText(running, say);
  const { dot, word } = displayOf(state, running.outcome);
  return (
    <div className="body" style={{ borderTop: '1px solid var(--line)' }}>
      <div className="row" style={{ marginBottom: 6 }}>
        <span className={`dot ${dot}`} />
        <Link className="grow cut" to="/$env/$app/$namespace" params={{ env, app, namespace }}>
          <strong>
            {app} / {namespace}
          </strong>
        </Link>
        {trial !== undefined && <span className="chip warn">{say(selectionLabel(trial))}</span>}
        <span className="dim">{versionText(reportedVersion(running), say)}</span>
      </div>
      <dl className="facts">
        <dt>{say('state')}</dt>
        <dd>
          {say(word)}
          {error !== undefined && say('colon') + error} <Causes running={running} />
          <RestartNote paths={running.awaitsRestart} />
          <StartupReadNote paths={running.changedSinceStartup} />
          <OutcomeNote state={state} outcome={running.outcome} />
          {kept !== undefined && <div>{kept}</div>}
        </dd>
        <dt>{say('source')}</dt>
        <dd>
          {source === undefined
            ? say(state === 'unknown' ? 'notReported' : 'missing')
            : say(`source_${source}`)}
        </dd>
        {below.length > 0 && (
          <>
            <dt>{say('extendsTitle')}</dt>
            <dd>
              {below.map((each) => (
                <div key={`${each.app}/${each.namespace}`}>
                  {each.app} / {each.namespace}{' '}
                  <span className="dim">{versionText(reportedVersion(each), say)}</span>
                </div>
              ))}
            </dd>
          </>
        )}
        {overridden.length > 0 && (
          <>
            <dt>{say('ownValues')}</dt>
            <dd className="mono">{overridden.join(say('listSeparator'))}</dd>
          </>
        )}
      </dl>
    </div>
  );
}

/** The releases that caused a refusal, unless it is only that of the namespace itself. */
export function Causes({ running: { causes = [] } }: { readonly running: InstanceNamespace }) {
  const { say } = useTexts();
  if (causes.length === 0) return null;
  const releases = causes.map(
    ({ app, namespace, release }) => `${app} / ${namespace} ${say('release', { number: release })}`,
  );
  return <span className="dim">{say('becauseOf', { releases: releases.join(say('listSeparator')) })}</span>;
}
