import { type HostUrl } from '../options/listen-url.js';

/** The flags with addresses to listen on, each with the flag that advertises the address, if there is one. */
const flags = {
  'listen-client-urls': 'advertise-client-urls',
  'listen-client-http-urls': undefined,
  'listen-metrics-urls': undefined,
  'listen-peer-urls': 'initial-advertise-peer-urls',
} as const;

export type ListenFlag = keyof typeof flags;

/** An address cannot be listened on. The message names the flag for it, and a remedy. */
export class ListenError extends Error {
  override readonly name = 'ListenError';

  constructor(
    flag: ListenFlag,
    problem: string,
    /** The system's error code: `EADDRINUSE`, `EACCES` or `EADDRNOTAVAIL`. */
    readonly code: string,
  ) {
    super(`--${flag}: ${problem}`);
  }
}

/** Explains why an address cannot be listened on. Errors with other causes are returned unchanged. */
export function explainListenError(error: unknown, flag: ListenFlag, url: HostUrl): unknown {
  if (!(error instanceof Error) || !('code' in error)) return error;
  const { code } = error;
  const problem = problemOf(code, flag, url);
  return typeof code !== 'string' || problem === undefined ? error : new ListenError(flag, problem, code);
}

function problemOf(
  code: unknown,
  flag: ListenFlag,
  { text, host, port, socket }: HostUrl,
): string | undefined {
  const advertised = flags[flag];
  const given = advertised === undefined ? `--${flag}` : `--${flag} and --${advertised}`;
  if (socket !== undefined)
    return `cannot listen on the unix socket ${socket} (${String(code)}). Choose an unused path in a writable directory.`;
  switch (code) {
    case 'EADDRINUSE':
      return (
        `${text} is in use, maybe by another member on this machine (\`ss -ltnp 'sport = :${port}'\` shows the process). ` +
        `Stop that process, or set ${given} to another port.`
      );
    case 'EACCES':
      return (
        `this process may not listen on ${text}; ports below 1024 usually require root. ` +
        `Set ${given} to a higher port, or grant the process CAP_NET_BIND_SERVICE.`
      );
    case 'EADDRNOTAVAIL':
      return (
        `${host} is not an address of this machine (\`ip address\` lists them). Set --${flag} to one of them, or to ` +
        `0.0.0.0 for all${advertised === undefined ? '' : `; set the public address with --${advertised}`}.`
      );
    default:
      return undefined;
  }
}
