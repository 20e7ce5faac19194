/** The keys that the operator writes and the model reads, in the layout that the SDK's README documents. */
export const keys = {
  plain: 'plain/',
  mutex: 'locks/shared/',
  rwlock: 'rwlocks/shared/',
  election: 'elections/shared/',
  instances: 'services/shared/',
  messages: 'topics/shared/messages/',
} as const;

/** The name of the mutex, the read-write lock, the election, the service and the topic. */
export const sharedName = 'shared';

/** Codecs reject values with this prefix. */
export const invalid = 'invalid';

/** A message has a format number and its expiry time before its body. */
export const messageHeader = '\x01\x00\x00\x7f\x00\x00\x00\x00\x00';
