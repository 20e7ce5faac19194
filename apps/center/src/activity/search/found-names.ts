import { type App, type Found, type Instance, type NamespaceSummary } from '@conclave/center-api';

/** Returns true when every searched word occurs in one of the texts. The words are in lower case. */
type Fits = (...texts: readonly (string | undefined)[]) => boolean;

export function fitting(words: readonly string[]): Fits {
  return (...texts) => {
    const text = texts.join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  };
}

export function foundApp({ name, description = '' }: App): Found {
  return { kind: 'app', app: name, text: description };
}

export function foundNamespace(env: string, { app, namespace, description = '' }: NamespaceSummary): Found {
  return { kind: 'namespace', env, app, namespace, text: description };
}

export function foundInstance(env: string, { app, instance, address = '' }: Instance): Found {
  return { kind: 'instance', env, app, instance, text: address };
}
