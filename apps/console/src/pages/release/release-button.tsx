import { type NamespaceState, type PreflightOptions } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useIsProtected, useRequestRole } from '../../data/approval-queries.js';
import { RequestLink, useMatchingRequest } from '../../features/approval/draft-requests.js';
import { useDenial, useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

interface Props {
  readonly env: string;
  readonly states: readonly NamespaceState[];
  readonly preflight: PreflightOptions | undefined;
  readonly includeAborted: boolean;
  readonly skipRollback: string | undefined;
  readonly instanceCount: number | undefined;
  readonly isTried: boolean;
  readonly disabled: boolean;
}

/** Submits the release page. In a protected environment, that creates a request, opens it, or applies it. */
export function ReleaseButton({ env, states, preflight, includeAborted, ...props }: Props): ReactElement {
  const { say } = useTexts();
  const isProtected = useIsProtected(env);
  const needs = useNeedsAll(useRequestRole(env), states);
  const isReleaser = useDenial(useNeedsAll('releaser', states)) === undefined;
  const request = useMatchingRequest(
    states,
    { kind: 'release', preflight, skipRollback: props.skipRollback },
    includeAborted,
  );
  const releases = !isProtected || (request?.state === 'approved' && isReleaser);
  // An attempt would release if the request has just been approved. The disabled button also stops Enter.
  if (request !== undefined && !releases) {
    return (
      <>
        <button type="submit" disabled hidden />
        <RequestLink request={request} isPrimary />
      </>
    );
  }
  const label =
    props.instanceCount === undefined
      ? say('releaseToUncounted')
      : say(props.isTried ? 'releaseToAll' : 'releaseToInstances', { count: props.instanceCount });
  return (
    <WriteButton type="submit" className="button primary" needs={needs} disabled={props.disabled}>
      {releases ? label : say('approvalRequest')}
    </WriteButton>
  );
}
