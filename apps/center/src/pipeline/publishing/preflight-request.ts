import { type Preflight, type PreflightOptions } from '@conclave/center-api';

/** The preflight of one proposal. */
export interface PreflightRequest extends PreflightOptions {
  /** Reports a blocked result instead of rejecting. */
  readonly isDryRun?: boolean;
  /** Called for each attempt, so the last result belongs to the commit. */
  readonly onResult?: (result: Preflight) => void;
}

/** The `preflight` of a proposal, and the field of the response that receives its result. */
export function requestPreflight(create: {
  readonly preflight?: PreflightOptions;
  readonly dryRun?: boolean;
}): {
  readonly request: PreflightRequest;
  readonly response: { readonly preflight?: Preflight };
} {
  const response: { preflight?: Preflight } = {};
  const onResult = (result: Preflight): void => void (response.preflight = result);
  return { request: { ...create.preflight, isDryRun: create.dryRun === true, onResult }, response };
}
