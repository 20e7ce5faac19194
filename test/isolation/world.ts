import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { authorHeader, type LiveEvent } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type FakeClientOptions, type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { WebSocket } from 'ws';
import { putRow } from '../../apps/center/src/platform/access/identity-rows.js';
import { Principal } from '../../apps/center/src/platform/access/principal.js';
import { Sessions, type SessionTerms } from '../../apps/center/src/platform/access/sessions.js';
import { ProtectionService } from '../../apps/center/src/release/approval/protection.service.js';
import { createKeyringFile } from '../../apps/center/src/pipeline/keys/keyring-file.js';
import { MemberAccounts } from '../../apps/center/src/platform/member/accounts.js';
import { type Member } from '../../apps/center/src/platform/runtime/runtime.js';
import { openTestCenter, person, type TestCenter } from '../../apps/center/src/testing/test-center.js';
import { type ReceivedMessage, WebhookReceiver } from '../../apps/center/src/testing/webhook-receiver.js';
import { TokenIssuer } from '../identity/token-issuer.js';
import { type Example, type Request } from './example.js';

export interface Response {
  readonly status: number;
  readonly body: unknown;
}

export type Headers = Readonly<Record<string, string>>;

/** A public namespace of a third team, which both teams use. */
export const common = { env: 'prod', app: 'platform', namespace: 'common' };

/** An environment in which releases need approval. */
export const protectedEnv = 'regulated';

const keyringName = 'master.keys';

export interface WorldOptions {
  readonly fake?: FakeConclave;
  /** The center's client of `fake`, which closes with the world. Default: `World.store`. */
  readonly client?: ConclaveClient;
  /** Default: true. */
  readonly hasIndex?: boolean;
}

/** A real center on a store in memory, whose clock moves only between steps. */
export class World {
  private readonly logins = new Map<string, Headers>();
  private readonly sockets: WebSocket[] = [];
  private receiver: WebhookReceiver | undefined;

  private constructor(
    readonly fake: FakeConclave,
    readonly store: ConclaveClient,
    readonly center: TestCenter,
    private readonly member: Member,
    readonly defects: readonly unknown[],
    private readonly folder: string,
    private readonly clients: ConclaveClient[],
  ) {}

  static async open(member: Member, worldOptions: WorldOptions = {}): Promise<World> {
    const { fake = fakeConclave(), hasIndex = true } = worldOptions;
    const { clock } = fake;
    const store = fake.client();
    const { client = store } = worldOptions;
    const defects: unknown[] = [];
    const onDefect = (error: unknown): void => void defects.push(error);
    const folder = mkdtempSync(join(tmpdir(), 'conclave-isolation-'));
    const keyring = { file: join(folder, keyringName) };
    await createKeyringFile(keyring.file);
    const options = {
      wall: () => clock.wall(),
      clock,
      member,
      ...(hasIndex ? { index: join(folder, 'index.sqlite') } : {}),
      keyring,
      providers: new TokenIssuer(() => clock.wall()),
      onDefect,
    };
    // Loading the index's libraries blocks the event loop, and the catalogue's status probe has a real time limit.
    if (hasIndex) await import('../../apps/center/src/activity/index/open-index.js');
    const center = await openTestCenter(client, { ...options, hasRoutes: true });
    await center.app.listen(0, '127.0.0.1');
    await createCatalogue(center, fake);
    return new World(fake, store, center, member, defects, folder, [...new Set([store, client])]);
  }

  get keyringFile(): string {
    return join(this.folder, keyringName);
  }

  /** A client of the store, which closes with the world. */
  client(options: FakeClientOptions): ConclaveClient {
    this.clients.push(this.fake.client(options));
    return this.clients.at(-1)!;
  }

  /** The URL of a receiver on the loopback interface, which closes with the world. */
  async webhookUrl(): Promise<string> {
    this.receiver ??= await WebhookReceiver.start();
    return this.receiver.url;
  }

  get webhookMessages(): readonly ReceivedMessage[] {
    return this.receiver?.messages ?? [];
  }

  /** The login with which a team sends a request. */
  loginFor(team: string, { isAboutLogin, isReview, isDelegated }: Example): Promise<Headers> {
    if (isDelegated) return this.login(`person:${team}`);
    return isAboutLogin || isReview ? this.newLogin(`${team}2`) : this.login(team);
  }

  async login(user: string): Promise<Headers> {
    if (!this.logins.has(user)) this.logins.set(user, await this.newLogin(user));
    return this.logins.get(user)!;
  }

  /** Skips the password, because hashing it would take most of the test's time. */
  async newLogin(user: string): Promise<Headers> {
    const { authRevision } = await new MemberAccounts(this.member).describe(user, false);
    const terms = user.startsWith('person:') ? await this.termsOf(user) : undefined;
    return {
      cookie: `conclave-session=${await this.center.app.get(Sessions).begin({ user, authRevision, terms })}`,
    };
  }

  /** Each team's person is in the group with the team's name. */
  private async termsOf(user: string): Promise<SessionTerms> {
    const groups = [user.replace('person:', 'group:')];
    const createdAt = this.fake.clock.wall();
    await this.store.kv
      .txn()
      .do(putRow('profiles', user, { groups, signedInAt: createdAt }))
      .commit();
    return {
      kind: 'console',
      address: '',
      createdAt,
      expiresAt: createdAt + 12 * 3_600_000,
      boundTo: {},
      groups,
    };
  }

  async send(login: Headers, { method, url, body }: Request): Promise<Response> {
    const response = await this.center.app.inject({
      method,
      url,
      headers: { ...login, [authorHeader]: 'person test' },
      ...(method === 'GET' ? {} : { payload: body }),
    });
    return { status: response.statusCode, body: response.body === '' ? undefined : response.json() };
  }

  /** Opens a live connection. The result returns the events since its last call. */
  async listen(login: Headers, env: string): Promise<() => Promise<LiveEvent[]>> {
    const socket = new WebSocket(`${await this.center.app.getUrl()}/api/v1/live?env=${env}`, {
      headers: login,
    });
    const events: LiveEvent[] = [];
    socket.on('message', (data: Buffer) => events.push(JSON.parse(data.toString()) as LiveEvent));
    await once(socket, 'open');
    this.sockets.push(socket);
    return async () => {
      await this.fake.settle();
      if (socket.readyState !== WebSocket.OPEN) throw new Error('the live connection has closed');
      // The pong follows all events that the center has sent.
      socket.ping();
      await once(socket, 'pong');
      return events.splice(0);
    };
  }

  async close(): Promise<void> {
    for (const socket of this.sockets) socket.terminate();
    await this.center.close();
    this.receiver?.close();
    await Promise.all(this.clients.map((client) => client.close()));
    rmSync(this.folder, { recursive: true });
  }
}

async function createCatalogue(center: TestCenter, fake: FakeConclave): Promise<void> {
  const root = person('root');
  const { catalogue, drafts, releases } = center;
  for (const action of [
    () => catalogue.createEnv(root, { name: 'dev' }),
    () => catalogue.createEnv(root, { name: common.env }),
    () => catalogue.createEnv(root, { name: protectedEnv }),
    () =>
      center.app
        .get(ProtectionService)
        .set(new Principal('root', root.grants, true), protectedEnv, true, true),
    () => catalogue.createApp(root, { name: common.app }),
    () => catalogue.createNamespace(root, common.app, { name: common.namespace, isPublic: true }),
    () => drafts.save(root, common, { content: 'region: north\n', seen: '0' }),
    () => releases.release(root, { env: common.env, documents: [common] }),
  ]) {
    await action();
    await fake.advance('1s');
  }
}
