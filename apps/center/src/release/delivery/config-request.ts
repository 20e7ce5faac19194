import { isIP } from 'node:net';
import { CenterError } from '@conclave/center-api';
import {
  checkVariableOptions,
  type InstanceTraits,
  type NamespaceRef,
  parseRef,
  type VariableOptions,
} from '@conclave/config-model';
import { type ConfigQuery, type ResponseFormat } from './delivery.dto.js';

export interface ConfigRequest {
  readonly env: string;
  /** The first takes precedence. */
  readonly namespaces: readonly NamespaceRef[];
  readonly format: ResponseFormat | undefined;
  readonly variables: VariableOptions;
  /** Undefined for a caller without an instance ID. */
  readonly traits: InstanceTraits | undefined;
  readonly waitMs: number;
  /** The hashes in `If-None-Match`. */
  readonly knownHashes: readonly string[];
}

/** Checks the parameters that depend on each other. @throws CenterError `invalid`, ConfigModelError */
export function configRequestOf(
  env: string,
  app: string,
  query: ConfigQuery,
  ifNoneMatch = '',
): ConfigRequest {
  return {
    env,
    namespaces: query.namespace.map((name) =>
      name.includes('/') ? parseRef(name) : { app, namespace: name },
    ),
    format: query.format,
    variables: variablesOf(query),
    traits: traitsOf(query),
    waitMs: (query.wait ?? 0) * 1_000,
    // A proxy that compresses weakens the tag or adds a suffix, and a shell may remove its quotes.
    knownHashes: ifNoneMatch.match(/[0-9a-f]{32}|^\*$/g) ?? [],
  };
}

function variablesOf({ format, prefix, variable: only }: ConfigQuery): VariableOptions {
  const isGiven = prefix !== undefined || only !== undefined;
  if (format === 'dotenv' && !isGiven) {
    const reason = 'so that a release cannot set variables such as PATH';
    throw invalid('prefix', `format=dotenv needs prefix=APP or variable=NAME, ${reason}`);
  }
  if (format !== 'dotenv' && isGiven) throw invalid('format', 'prefix and variable need format=dotenv');
  checkVariableOptions({ prefix, only });
  return { prefix, only };
}

function traitsOf({ instance, label = [], address }: ConfigQuery): InstanceTraits | undefined {
  if (instance === undefined && label.length === 0 && address === undefined) return undefined;
  if (instance === undefined || instance === '')
    throw invalid('instance', 'gray rules need an instance ID; add instance=ID, or omit label and address');
  if (address !== undefined && isIP(address) === 0) throw invalid('address', 'address must be an IP address');
  const labels = label.map((pair): [string, string] => {
    const at = pair.indexOf('=');
    if (at < 1) throw invalid('label', 'a label needs a name and a value, as in label=zone=eu');
    return [pair.slice(0, at), pair.slice(at + 1)];
  });
  return { instanceId: instance, labels: Object.fromEntries(labels), address };
}

function invalid(field: string, message: string): CenterError {
  return new CenterError({ code: 'invalid', message, field });
}
