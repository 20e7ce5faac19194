import { type ConclaveClient } from '@conclave/client';
import { Access } from '../access/access.js';
import { MemberAccounts } from '../access/accounts.js';
import { type MemberCalls } from '../access/member-calls.js';
import { Sessions } from '../access/sessions.js';
import { Center, type CenterOptions } from '../center.js';
import { serveConsole } from '../http/console-files.js';
import { createCenterApplication } from '../http/center-application.js';
import { LiveSocket } from '../live/live-socket.js';
import { type KeptHistory } from '../publishing/kept-history.js';

/** The address of the config center, and its store. */
export interface CenterServing {
  readonly client: ConclaveClient;
  readonly listen: { readonly path: string } | { readonly host: string; readonly port: number };
  readonly version: string;
  /** The member that this center belongs to. Undefined: the center asks nobody for a login. */
  readonly member?: MemberCalls;
  /** See {@link CenterOptions}. */
  readonly administratorLink?: string;
  /** Host names under which users open the console through a proxy. */
  readonly publicHosts?: readonly string[];
  readonly history?: KeptHistory;
  /** The database for search and audit: the path of an SQLite file, or `postgres://…`. */
  readonly index: string;
  /** Receives unexpected errors. The center goes on after them. */
  readonly onDefect: (error: unknown) => void;
}

export interface RunningCenter {
  /** The URL of the center; undefined for a Unix socket. */
  readonly url: string | undefined;
  close(): Promise<void>;
}

/** Runs a config center. @throws the system's error when it cannot listen at the address. */
export async function serveCenter(serving: CenterServing): Promise<RunningCenter> {
  const { client, listen, version, history, index, onDefect, member, administratorLink } = serving;
  const optional: Partial<CenterOptions> = {
    ...(history === undefined ? {} : { history }),
    ...(member === undefined ? {} : { member }),
    ...(administratorLink === undefined ? {} : { administratorLink }),
  };
  const center = new Center(client, {
    wall: () => Date.now(),
    version,
    index,
    onIndexTrouble: (reason) => onDefect(`search and the audit log are unavailable: ${reason}`),
    ...optional,
  });
  center.rows.start();
  center.trialLeases.start();
  const accounts = member === undefined ? undefined : new MemberAccounts(member);
  const access = new Access(accounts, new Sessions(client), administratorLink);
  const { app } = await createCenterApplication(center, access, onDefect, serving.publicHosts);
  await serveConsole(app.getHttpAdapter().getInstance(), version);
  const live = new LiveSocket(app.getHttpServer(), center.rows, access);
  const close = async (): Promise<void> => {
    live.close();
    await app.close();
    await center.index.stop();
    center.trialLeases.stop();
    center.rows.stop();
    await member?.close();
    await client.close();
  };
  try {
    await app.listen(listen);
  } catch (error) {
    // Otherwise the timers and watches keep a process alive that serves nothing.
    await close();
    throw error;
  }
  center.index.start();
  return { url: 'path' in listen ? undefined : await app.getUrl(), close };
}
