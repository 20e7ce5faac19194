import { isIP } from 'node:net';
import { type ConfigValues, type ConfigValuesSource } from '../base/request-source.js';

/** Where a call goes, or what a config value points to. The host is in lower case, and without brackets. */
export interface Address {
  readonly host: string;
  readonly port: number | undefined;
  /** True for a TCP connection to an IP address. Some libraries, such as Nodemailer, resolve a host name themselves. */
  readonly mayBeResolved?: boolean;
}

interface KeyAddress {
  readonly key: string;
  /** That of the value, or else that of a neighboring key, such as `SMTP_PORT` for `SMTP_HOST`. */
  readonly port: number | undefined;
}

type KeysByHost = ReadonlyMap<string, readonly KeyAddress[]>;

const defaultPorts: Readonly<Record<string, number>> = { http: 80, ws: 80, https: 443, wss: 443 };
/** A longer value is a document or a certificate. */
const valueLengthMax = 2_048;
const urlPattern = /^([a-z][a-z\d+.:-]*):\/\/(?:[^/?#]*@)?([^/?#]*)/i;
const hostPattern = /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d{1,5}))?$/i;

/** Names a call by the config key that has its address. So a changed address keeps its baseline, and no host is reported. */
export class CallNames {
  private readonly sources = new Set<ConfigValuesSource>();
  private readonly indexes = new WeakMap<ConfigValues, KeysByHost>();

  /** @returns a function that removes the source. */
  add(source: ConfigValuesSource): () => void {
    this.sources.add(source);
    return () => this.sources.delete(source);
  }

  /** Among equally good keys, the alphabetically first is taken, so that all instances choose the same. */
  keyOf({ host, port, mayBeResolved }: Address): string | undefined {
    const indexes = [...this.sources].flatMap((source) => source()).map((values) => this.indexOf(values));
    const known = indexes.flatMap((index) => index.get(host) ?? []);
    if (port === undefined) return firstOf(known);
    return (
      firstOf(known.filter((each) => each.port === port)) ??
      // A value with another port points to another service.
      firstOf(known.filter((each) => each.port === undefined)) ??
      (mayBeResolved === true ? keyWithPort(indexes, port) : undefined)
    );
  }

  private indexOf(values: ConfigValues): KeysByHost {
    const index = this.indexes.get(values) ?? keysByHost(values);
    this.indexes.set(values, index);
    return index;
  }
}

function firstOf(keys: readonly KeyAddress[]): string | undefined {
  return keys.map(({ key }) => key).sort()[0];
}

/** Undefined unless exactly one host name has that port. */
function keyWithPort(indexes: readonly KeysByHost[], port: number): string | undefined {
  const matches = indexes
    .flatMap((index) => [...index])
    .flatMap(([host, keys]) => keys.filter((each) => each.port === port).map((each) => ({ ...each, host })))
    .filter(({ host }) => isIP(host) === 0);
  return new Set(matches.map(({ host }) => host)).size === 1 ? firstOf(matches) : undefined;
}

function keysByHost(values: ConfigValues): KeysByHost {
  const index = new Map<string, KeyAddress[]>();
  for (const [key, value] of values) {
    for (const { host, port } of [value].flat().flatMap(addressesIn)) {
      const known = index.get(host) ?? [];
      known.push({ key, port: port ?? neighborPortOf(key, values) });
      index.set(host, known);
    }
  }
  return index;
}

function neighborPortOf(key: string, values: ConfigValues): number | undefined {
  const stem = key.replace(/host(_?name)?$/i, '');
  if (stem === key) return undefined;
  const ports = ['port', 'Port', 'PORT'].map((name) => Number(values.get(stem + name)));
  return ports.find((port) => Number.isInteger(port) && port > 0);
}

/** Reads a URL, a host with an optional port, or a comma-separated list of those. A URL can have several hosts. */
export function addressesIn(value: unknown): readonly Address[] {
  if (typeof value !== 'string' || value.length > valueLengthMax) return [];
  return value.split(/,\s*(?=[a-z][a-z\d+.-]*:\/\/)/i).flatMap((text) => {
    const [, scheme = '', hosts = text] = urlPattern.exec(text.trim()) ?? [];
    return hosts.split(',').flatMap((each) => {
      const [, bracketed, host = bracketed, port] = hostPattern.exec(each.trim()) ?? [];
      if (host === undefined) return [];
      return { host: host.toLowerCase(), port: port ? Number(port) : defaultPorts[scheme.toLowerCase()] };
    });
  });
}
