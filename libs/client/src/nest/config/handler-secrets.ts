import { type ConclaveClient } from '../../client.js';
import { internalsOf } from '../../config/config-internals.js';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { KnownSecrets } from '../../config/model/known-secrets.js';
import { redactReason } from '../../config/model/redaction.js';

/** Consecutive lines are one match, because a secret can have several lines. */
const textBetweenFrames = /^(?! {4}at ).+(?:\r?\n(?! {4}at ).*)*/gm;

/** The secrets that a change handler has received. A driver's error often quotes the URL that it was given. */
export class HandlerSecrets {
  private readonly known = new KnownSecrets();

  constructor(
    private readonly client: ConclaveClient,
    private readonly configClass: ConfigClassRef<object>,
  ) {}

  /** Adds the secret properties of these values, and the encrypted values in the current release of their namespace. */
  remember(...values: readonly object[]): void {
    const { name, namespace } = definitionOf(this.configClass);
    const view = namespace === undefined ? undefined : internalsOf(this.client.config)?.peek(namespace);
    if (view !== undefined) this.known.remember([view], 'applied');
    for (const value of values) this.known.rememberValue(name, value, 'applied');
  }

  /** The frames stay as they are, because a file name can resemble a part of a secret. */
  redactedStack(error: unknown): string {
    const stack = (error instanceof Error ? error.stack : undefined) ?? String(error);
    const secrets = this.known.all;
    return stack.replace(textBetweenFrames, (text) => redactReason(text, secrets));
  }
}
