import { InvalidArgumentError } from '../base/errors.js';
import { namespaceName } from '../config/model/config-options.js';
import { type FakeConclave, type PublishOptions } from './fake-conclave.js';
import { type PublishListener } from './startup-variables.js';
import { type TestValues } from './test-documents.js';
import { type PublishTarget, TestPublisher } from './test-publisher.js';

interface Reader {
  readonly app: string;
  readonly env: string;
  readonly listener?: PublishListener | undefined;
}

/** The key of what `TestConclaveModule` adds to the options of a release. */
export const moduleTarget = Symbol.for('@conclave/client/testing/module-target');

export interface InternalPublishOptions extends PublishOptions {
  readonly [moduleTarget]?: Omit<PublishTarget, 'env'>;
}

const defaultEnv = 'dev';

/** Publishes the releases of a fake to the app and the environment of its clients, unless the caller names others. */
export class FakeReleases {
  private readonly readers: Reader[] = [];
  private publisher: TestPublisher | undefined;
  /** True while the test has published to the default environment, and no client has read configuration yet. */
  private hasAssumedEnv = false;

  constructor(private readonly fake: FakeConclave) {}

  /** @throws InvalidArgumentError if the client would miss the releases that were published for it. */
  addReader(reader: Reader): void {
    if (this.hasAssumedEnv && reader.env !== defaultEnv)
      throw new InvalidArgumentError(
        `this client reads the environment '${reader.env}', but the test has published to '${defaultEnv}'; create the client first, or pass { env } to publish()`,
      );
    this.hasAssumedEnv = false;
    this.readers.push(reader);
  }

  /** @throws InvalidArgumentError (rejects). No namespace has changed then. */
  async publish(
    changes: Readonly<Record<string, TestValues>>,
    options: InternalPublishOptions,
  ): Promise<void> {
    const env = options.env ?? this.envOfReaders();
    const readers = this.readers.filter((reader) => reader.env === env);
    const named = Object.entries(changes).map(([name, values]) => [fullName(name, readers), values] as const);
    this.hasAssumedEnv ||= options.env === undefined && this.readers.length === 0;
    this.publisher ??= new TestPublisher(this.fake);
    await this.publisher.publish(Object.fromEntries(named), {
      env,
      listener: (...change) => readers.forEach(({ listener }) => listener?.(...change)),
      ...options[moduleTarget],
    });
  }

  private envOfReaders(): string {
    const [env = defaultEnv, ...others] = new Set(this.readers.map((reader) => reader.env));
    if (others.length === 0) return env;
    throw new InvalidArgumentError(
      `publish(): the clients read several environments (${[env, ...others].join(', ')}); pass one, such as { env: '${env}' }`,
    );
  }
}

function fullName(namespace: string, readers: readonly Reader[]): string {
  if (namespace.includes('/')) return namespaceName({ app: '' }, namespace);
  const [app, ...others] = new Set(readers.map((reader) => reader.app));
  if (app !== undefined && others.length === 0) return namespaceName({ app }, namespace);
  throw new InvalidArgumentError(
    `publish(): ${app === undefined ? 'no client has an app yet' : 'the clients have several apps'}; name the app too, as in '${app ?? 'shop'}/${namespace}'`,
  );
}
