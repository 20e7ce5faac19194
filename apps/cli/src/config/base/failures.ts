import { CenterError, type FailureCode } from '@conclave/center-api';
import { ConfigModelError } from '@conclave/config-model';
import { tlsRemedy } from '../../connection/tls.js';
import { exitCodes, UsageError } from '../../exit-codes.js';

const ofFailure: Readonly<Partial<Record<FailureCode, number>>> = {
  invalid: exitCodes.usage,
  'not-found': exitCodes.usage,
  'already-exists': exitCodes.usage,
  conflict: exitCodes.conflict,
};

export function exitCodeOf(error: unknown): number {
  if (error instanceof UsageError || error instanceof ConfigModelError) return exitCodes.usage;
  if (!(error instanceof CenterError)) return exitCodes.failed;
  if (error.reason === 'preflight-rejected' || error.reason === 'preflight-unacknowledged')
    return exitCodes.blocked;
  if (error.reason === 'missing-keys' || error.reason === 'aborted-changes') return exitCodes.blocked;
  if (error.reason === 'other-authors') return exitCodes.blocked;
  if (error.reason === 'approval-required' || error.reason === 'emergency-denied') return exitCodes.blocked;
  // Their codes blame the request, but the same command succeeds once the server is repaired.
  if (error.reason === 'no-master-key' || error.reason === 'unsupported') return exitCodes.failed;
  if (error.reason === 'store-full' || error.reason === 'not-a-center') return exitCodes.failed;
  return ofFailure[error.code] ?? exitCodes.failed;
}

export function errorLines(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [String(error)];
  // Only the CLI's own errors have several lines. Any other newline comes from a name, and is escaped.
  if (error instanceof UsageError) return error.message.split('\n');
  if (!(error instanceof CenterError)) return [error.message];
  if (error.code === 'unknown-outcome') return [error.message];
  if (error.reason === 'preflight-rejected') return [`${error.message}: --override-check REASON`];
  if (error.reason === 'preflight-unacknowledged') return [`${error.message}: --acknowledge APP`];
  if (error.reason === 'aborted-changes') return [`${error.message}: --include-aborted`];
  if (error.reason === 'other-authors') return [`${error.message}: --without PATH or --include-others`];
  if (error.reason === 'secrets-differ') return [`${error.message}: --keep-secrets or --restore-secrets`];
  if (error.approval !== undefined)
    return [
      error.message,
      `to review it, run with the same --env: conclave config approval show ${error.approval}`,
    ];
  if (error.code === 'login-needed')
    return [`${error.message}; pass --user NAME:PASSWORD, or run \`conclave login URL\``];
  if (error.reason === 'not-a-center')
    return [
      error.message,
      'set --center or CONCLAVE_CENTER_URL to the client URL of a member or of `conclave center`, without a path',
    ];
  const remedy = tlsRemedy(error);
  if (remedy === undefined) return [error.message];
  // The general advice would mislead, because the server has responded.
  return [`${error.message.replace(/; check the URL, .*/, '')}: ${remedy}`];
}
