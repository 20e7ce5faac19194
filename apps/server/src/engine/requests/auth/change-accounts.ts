import { GrpcStatus, ProtocolError, type ProtocolErrorName } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { nameBytesMax } from '../../auth/caller.js';
import { randomPasswordCost } from '../../platform/passwords.js';
import { withAccountLog } from './account-log.js';
import { asProtocolError } from '../decode.js';
import { checkPasswordLength } from './logins.js';
import { type Reply, type RequestCaller } from '../method.js';
import { type MemberComponents } from '../member-components.js';
import { proposeAndReply } from '../unary.js';

/** Shorter passwords are accepted with a warning in the log. */
const shortPassword = 12;
/** 256 bits in base64. A shorter password gets the full cost, whatever its request declares. */
const randomPasswordLength = 43;

interface NewPassword {
  readonly name: string;
  readonly password: string;
  /** etcd's servers fill in this field for their own log. */
  readonly hashedPassword?: string;
  /** Declared by the generator of the password. */
  readonly isRandom?: boolean;
}

/**
 * Proposes a change of users or roles. The first one raises the cluster's command format, so it is rejected until
 * every member has reported that it reads that format.
 */
export function changeAccounts(
  parts: MemberComponents,
  context: RequestCaller,
  kind: CommandKind,
  payload: Uint8Array,
  reply: Reply,
): void {
  const { replica, machine, header, store, logger } = parts;
  const loggedReply = withAccountLog(logger, context, kind, payload, reply);
  const propose = (): void => proposeAndReply(parts, context, kind, payload, loggedReply);
  if (machine.chains.format > 1) return propose();
  replica.linearizable((error) => {
    if (error !== undefined) return reply(error, undefined);
    if (machine.chains.format > 1) return propose();
    const refusal = refusalWithoutAccounts(kind);
    if (refusal !== undefined) reply(ProtocolError.of(refusal), undefined);
    else if (kind === CommandKind.AuthDisable)
      reply(undefined, header.response(store.currentRevision, new Uint8Array(0)));
    else beginAccounts(parts.outdatedMembers(), propose, reply);
  });
}

/** The first user or role. */
function beginAccounts(outdated: readonly string[], propose: () => void, reply: Reply): void {
  if (outdated.length === 0) return propose();
  const message =
    `conclave: users and roles need every member to run this release or a later one, and to be connected; ` +
    `upgrade or start first: ${outdated.join(', ')}`;
  reply(ProtocolError.unnamed(GrpcStatus.FailedPrecondition, message), undefined);
}

/** The answer to a change while there is no user and no role. Then only adding one needs the log. */
function refusalWithoutAccounts(kind: CommandKind): ProtocolErrorName | undefined {
  switch (kind) {
    case CommandKind.AuthEnable:
      return 'RootUserNotExist';
    case CommandKind.UserDelete:
    case CommandKind.UserChangePassword:
    case CommandKind.UserGrantRole:
    case CommandKind.UserRevokeRole:
      return 'UserNotFound';
    case CommandKind.RoleDelete:
    case CommandKind.RoleGrantPermission:
    case CommandKind.RoleRevokePermission:
      return 'RoleNotFound';
    default:
      return undefined;
  }
}

/** Hashes the password of a request, so that it never reaches the log. @throws ProtocolError InvalidArgument */
export function withHash(
  { passwords, logger }: MemberComponents,
  { name, password, hashedPassword = '', isRandom = false }: NewPassword,
  reply: Reply,
  done: (hash: string) => void,
): void {
  checkPasswordLength(password);
  // Ignoring the hash would let any client log in with an empty password.
  if (password === '' && hashedPassword !== '') {
    throw ProtocolError.unnamed(
      GrpcStatus.InvalidArgument,
      'conclave: hashedPassword is not supported, and nothing was changed; set password instead',
    );
  }
  if (password.length < shortPassword)
    logger.warn(`a password has fewer than ${shortPassword} characters and may be guessed`, { user: name });
  const cost = isRandom && password.length >= randomPasswordLength ? randomPasswordCost : undefined;
  passwords.hash(password, cost).then(done, (error: unknown) => reply(asProtocolError(error), undefined));
}

/** @throws ProtocolError when the name of a user or a role is empty or too long. */
export function checkName(name: string, whenEmpty: ProtocolErrorName): void {
  if (name === '') throw ProtocolError.of(whenEmpty);
  const bytes = new TextEncoder().encode(name).length;
  if (bytes <= nameBytesMax) return;
  throw ProtocolError.unnamed(
    GrpcStatus.InvalidArgument,
    `conclave: this name has ${bytes} bytes in UTF-8, and the limit is ${nameBytesMax}`,
  );
}
