import { Buffer } from 'node:buffer';
import {
  type DataCondition,
  type MemberCondition,
  type RowDigest,
} from '../engine/replica/peer-transport.js';
import { MalformedMessageError } from './byte-fields.js';

/** JSON, so that later releases can add fields. An incompatible change needs another method. */
export function encodeCondition(condition: MemberCondition): Uint8Array {
  return Buffer.from(JSON.stringify(condition));
}

/** @throws Error if the bytes are not a condition. */
export function decodeCondition(bytes: Uint8Array): MemberCondition {
  const fields = JSON.parse(Buffer.from(bytes).toString()) as Record<string, unknown>;
  const { isWorking, isDiskFull, appliedIndex, slowestWrite } = fields;
  if (
    typeof isWorking !== 'boolean' ||
    typeof isDiskFull !== 'boolean' ||
    typeof appliedIndex !== 'number' ||
    typeof slowestWrite !== 'number'
  )
    throw new MalformedMessageError("a member's condition is incomplete");
  return { isWorking, isDiskFull, appliedIndex, slowestWrite, data: decodeData(fields['data']) };
}

/** What this release does not understand counts as unchecked data. */
function decodeData(data: unknown): DataCondition | undefined {
  const { state, digests } = (data ?? {}) as Record<string, unknown>;
  if (state !== 'scanning' && state !== 'passed' && state !== 'damaged') return undefined;
  return { state, digests: Array.isArray(digests) ? digests.filter(isDigest) : [] };
}

function isDigest(digest: unknown): digest is RowDigest {
  const { index, rows, tokenCosts, tokenHashes } = (digest ?? {}) as Record<string, unknown>;
  return [index, rows, tokenCosts, tokenHashes].every((field) => Number.isSafeInteger(field));
}
