import { type ConfigValues, type ConfigValuesSource } from '../base/request-source.js';

/** Where a call goes, or what a config value points to. The host is in lower case, and without brackets. */
export interface Address {
  readonly host: string;
  readonly port: number | undefined;
}

interface KeyAddress {
  readonly key: string;
  readonly port: number | undefined;
  /** The port of a neighboring key, such as `SMTP_PORT` for `SMTP_HOST`. */
  readonly neighborPort: number | undefined;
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
  keyOf({ host, port }: Address): string | undefined {
    const documents = [...this.sources].flatMap((source) => source());
    const known = documents.flatMap((values) => this.indexOf(values).get(host) ?? []);
    const firstOf = (keys: readonly KeyAddress[]): string | undefined => keys.map(({ key }) => key).sort()[0];
    if (port === undefined) return firstOf(known);
    return (
      firstOf(known.filter((each) => (each.port ?? each.neighborPort) === port)) ??
      // A value with another port points to another service.
      firstOf(known.filter((each) => (each.port ?? each.neighborPort) === undefined))
    );
  }

  private indexOf(values: ConfigValues): KeysByHost {
    const index = this.indexes.get(values) ?? keysByHost(values);
    this.indexes.set(values, index);
    return index;
  }
}

function keysByHost(values: ConfigValues): KeysByHost {
  const index = new Map<string, KeyAddress[]>();
  for (const [key, value] of values) {
    for (const { host, port } of [value].flat().flatMap(addressesIn)) {
      const known = index.get(host) ?? [];
      known.push({ key, port, neighborPort: neighborPortOf(key, values) });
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
