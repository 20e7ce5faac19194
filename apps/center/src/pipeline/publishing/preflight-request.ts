import { type Preflight, type PreflightGroup, type PreflightOptions } from '@conclave/center-api';

/** The preflight of one proposal. */
export interface PreflightRequest extends PreflightOptions {
  /** Reports a blocked result instead of rejecting. */
  readonly isDryRun?: boolean;
  /** Called for each attempt, so the last result belongs to the commit. Only `named` has the names of hidden apps. */
  readonly onResult?: (result: Preflight, named: readonly PreflightGroup[]) => void;
}

/** The `preflight` of a proposal, and the field of the response that receives its result. */
export function requestPreflight(create: {
  readonly preflight?: PreflightOptions;
  readonly dryRun?: boolean;
}): {
  readonly request: PreflightRequest;
  readonly response: { readonly preflight?: Preflight };
  /** Not for the caller, because it names the apps that they cannot view. */
  readonly namedGroups: () => readonly PreflightGroup[];
} {
  const response: { preflight?: Preflight } = {};
  let groups: readonly PreflightGroup[] = [];
  const onResult: PreflightRequest['onResult'] = (result, named) => {
    response.preflight = result;
    groups = named;
  };
  const request = { ...create.preflight, isDryRun: create.dryRun === true, onResult };
  return { request, response, namedGroups: () => groups };
}
