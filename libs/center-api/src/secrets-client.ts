import { type NamespaceName } from './namespace.js';
import {
  type AppKeys,
  type DataKeys,
  type KeyringStatus,
  type PreviewSecrets,
  type PurgeCleartext,
  type PurgedCleartext,
  type RetireAppKeys,
  type RetireDataKeys,
  type RetiredKeys,
  type RevealedAppKey,
  type RevealedSecret,
  type RevealSecret,
  type Rewrap,
  type RotatedDataKey,
  type SavedSecrets,
  type SecretsPreview,
  type SecretValue,
} from './secrets.js';

interface Requests {
  get<T>(path: string): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

type AppName = Pick<NamespaceName, 'env' | 'app'>;

/** Encrypted values and their keys. */
export class SecretsClient {
  constructor(private readonly requests: Requests) {}

  /** Encrypts values and writes them into the draft. An unchanged secret keeps its ciphertext. */
  set(name: NamespaceName, secrets: readonly SecretValue[]): Promise<SavedSecrets> {
    return this.post(`${namespacePath(name)}/secrets`, { secrets });
  }

  /** Reports which values of a text would be encrypted or rejected. It changes nothing, and the namespace need not exist. */
  preview(name: NamespaceName, preview: PreviewSecrets): Promise<SecretsPreview> {
    return this.post(`${namespacePath(name)}/secrets/preview`, preview);
  }

  /** Decrypts one value. It needs the role `revealer`, and is audited. */
  reveal(name: NamespaceName, reveal: RevealSecret): Promise<RevealedSecret> {
    return this.post(`${namespacePath(name)}/secrets/reveal`, reveal);
  }

  /** Deletes the releases that have cleartext where the current release has a secret. */
  purgeCleartext(name: NamespaceName, purge: PurgeCleartext = {}): Promise<PurgedCleartext> {
    return this.post(`${namespacePath(name)}/secrets/purge`, purge);
  }

  appKeys(app: AppName): Promise<AppKeys> {
    return this.requests.get(`${appPath(app)}/keys`);
  }

  /** The app's newest key, which is created on first use. It needs the role `revealer`, and is audited. */
  revealAppKey(app: AppName): Promise<RevealedAppKey> {
    return this.post(`${appPath(app)}/keys/reveal`);
  }

  /** Adds an app key. The earlier ones keep working until you retire them. */
  rotateAppKey(app: AppName): Promise<RevealedAppKey> {
    return this.post(`${appPath(app)}/keys/rotate`);
  }

  /** Adds a deployed key that the store lacks, such as after a restore. It becomes the newest key. */
  addAppKey(app: AppName, value: string): Promise<AppKeys> {
    return this.post(`${appPath(app)}/keys/add`, { value });
  }

  /** Deletes all but the newest app key. */
  retireAppKeys(app: AppName, retire: RetireAppKeys = {}): Promise<RetiredKeys> {
    return this.post(`${appPath(app)}/keys/retire`, retire);
  }

  dataKeys(name: NamespaceName): Promise<DataKeys> {
    return this.requests.get(`${namespacePath(name)}/keys`);
  }

  /** Adds a data key, and encrypts the namespace's secrets with it in the draft. */
  rotateDataKey(name: NamespaceName): Promise<RotatedDataKey> {
    return this.post(`${namespacePath(name)}/keys/rotate`);
  }

  /** Deletes all but the newest data key. It fails with `conflict` while a draft, release or rollout needs one. */
  retireDataKeys(name: NamespaceName, retire: RetireDataKeys = {}): Promise<RetiredKeys> {
    return this.post(`${namespacePath(name)}/keys/retire`, retire);
  }

  /** Gives the data keys to an app that reads the namespace without extending it. */
  addReader(name: NamespaceName, reader: string): Promise<DataKeys> {
    return this.requests.send('PUT', readerPath(name, reader), {});
  }

  /** Deletes an app's copies of the data keys, and rotates the data key. */
  removeReader(name: NamespaceName, reader: string): Promise<RotatedDataKey> {
    return this.requests.send('DELETE', readerPath(name, reader), {});
  }

  keyring(): Promise<KeyringStatus> {
    return this.requests.get('/keyring');
  }

  /** Wraps all stored keys with another master key. After an interruption, call it again. */
  rewrap(rewrap: Rewrap = {}): Promise<KeyringStatus> {
    return this.post('/keyring/rewrap', rewrap);
  }

  private post<T>(path: string, body: object = {}): Promise<T> {
    return this.requests.send('POST', path, body);
  }
}

function appPath({ env, app }: AppName): string {
  return `/envs/${encodeURIComponent(env)}/apps/${encodeURIComponent(app)}`;
}

function namespacePath(name: NamespaceName): string {
  return `${appPath(name)}/namespaces/${encodeURIComponent(name.namespace)}`;
}

function readerPath(name: NamespaceName, reader: string): string {
  return `${namespacePath(name)}/keys/readers/${encodeURIComponent(reader)}`;
}
