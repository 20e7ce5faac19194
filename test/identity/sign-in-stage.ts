import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { firstValueFrom } from 'rxjs';
import { createKeyringFile } from '../../apps/center/src/pipeline/keys/keyring-file.js';
import { CenterProcess } from '../e2e/center/center-process.js';
import { type MemberKind, MemberProcess } from '../members/member-process.js';
import { signIn } from './console-client.js';
import { TestProvider } from './test-provider.js';
import { TokenIssuer } from './token-issuer.js';

export const password = 'stage password';
const author = { kind: 'program', name: 'test' } as const;

/** A Conclave member with its center, or etcd with a standalone one. `prod` is protected, and sign-in is configured. */
export class SignInStage {
  member!: MemberProcess;
  store!: ConclaveClient;
  provider!: TestProvider;
  ci!: TokenIssuer;
  private center: CenterProcess | undefined;

  get url(): string {
    return this.center?.url ?? this.member.url;
  }

  get root(): CenterClient {
    return this.as('root');
  }

  /** @param flags for the process that runs the center. */
  async start(kind: MemberKind, flags: readonly string[] = []): Promise<void> {
    await this.startStore(kind, flags);
    [this.provider, this.ci] = await Promise.all([TestProvider.start([this.url]), TokenIssuer.start()]);
    const { root } = this;
    for (const name of ['dev', 'prod']) await root.createEnv({ name });
    for (const name of ['shop', 'pay']) await root.createApp({ name });
    await root.approvals.setProtected('prod', true);
    await root.signIn.configureProvider(this.provider.settings);
  }

  as(name: string): CenterClient {
    return new CenterClient({ url: this.url, author, user: { name, password } });
  }

  /** Without a token, the client is anonymous. */
  with(session?: string): CenterClient {
    return new CenterClient({ url: this.url, author, session });
  }

  signIn(account: string, claims: Readonly<Record<string, unknown>> = {}): Promise<CenterClient> {
    this.provider.accounts.set(account, claims);
    return signIn(this.provider, account, this.url);
  }

  /** Resolves with the token of a CLI login that this console has confirmed. */
  async confirmCli(console: CenterClient): Promise<string> {
    const { code, token } = await this.with().sessions.startCliLogin();
    await console.sessions.decideCliLogin(code, true);
    return token;
  }

  /** Releases a value, and resolves with what a new instance with a new token reads. */
  async startInstanceOn(size: number): Promise<unknown> {
    const { root } = this;
    const [env, app, namespace] = ['dev', 'pay', 'main'];
    await root.createNamespace(app, { name: namespace });
    await root.editDraft({ env, app, namespace }, { set: { size } });
    await root.release({ env, documents: [{ app, namespace }] });
    const [username, secret] = (await root.createAppToken({ env, app, rights: [] })).token.split(':');
    const auth = { username, password: secret };
    const instance = createClient({
      endpoints: [this.member.address],
      auth,
      config: { env, app, cache: false },
    });
    try {
      return (await firstValueFrom(instance.config.document$(namespace))).values;
    } finally {
      await instance.close();
    }
  }

  async storedText(): Promise<string> {
    const { entries } = await this.store.kv.range('/conclave/', { prefix: true });
    return entries.map(({ key, text }) => `${key} ${text}`).join('\n');
  }

  async end(): Promise<void> {
    await Promise.all([this.store.close(), this.center?.end()]);
    await this.member.remove();
    this.provider.close();
    this.ci.close();
  }

  private async startStore(kind: MemberKind, flags: readonly string[]): Promise<void> {
    this.member = await MemberProcess.create(kind, {
      flags: ['--bcrypt-cost=4', ...(kind === 'conclave' ? flags : [])],
    });
    await this.member.start();
    const { address, directory } = this.member;
    this.store = createClient({
      endpoints: [address],
      auth: { username: 'root', password },
      onWarning: () => undefined,
    });
    const { cluster } = this.store;
    await cluster.call('roleAdd', { name: 'root' }).catch(() => undefined);
    await cluster.call('userAdd', {
      name: 'root',
      password,
      hashedPassword: '',
      options: { no_password: false },
    });
    await cluster.call('userGrantRole', { user: 'root', role: 'root' });
    await cluster.call('authEnable', {});
    if (kind === 'conclave') return this.member.waitForCenter();
    const keyring = join(directory, 'master.keys');
    await createKeyringFile(keyring);
    this.center = await CenterProcess.start(address, [
      '--login',
      `--user=root:${password}`,
      `--keyring=${keyring}`,
      ...flags,
    ]);
  }
}
