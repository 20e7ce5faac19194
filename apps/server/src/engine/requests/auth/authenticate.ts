import { etcdserverpb, GrpcStatus, joined, ProtocolError, WireWriter } from '@conclave/protocol';
import { type ApplyResult } from '../../apply/apply-result.js';
import { CommandKind } from '../../apply/command.js';
import { decodeLoginIndex } from '../../apply/commands/auth.js';
import { type Caller, userCaller } from '../../auth/caller.js';
import { type Random } from '../../platform/random.js';
import { sha256 } from '../../platform/sha256.js';
import { type SeenConnection } from '../clients/known-client.js';
import { asProtocolError, decodeRequest } from '../decode.js';
import { Logins } from './logins.js';
import { type UnaryMethod } from '../method.js';
import { type MemberComponents } from '../member-components.js';
import { PasswordTrials } from './password-trials.js';
import { TokenRehash } from './token-rehash.js';
import { unary } from '../unary.js';

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
/** 16 letters, as in etcd, could be guessed by nobody; more cost nothing. */
const tokenLetters = 24;

/**
 * Auth.Authenticate: checks a password and issues a token. The login goes through the log, so that the token is
 * valid at every member, and only when the user still has this password there. While authentication is off the answer is
 * an error, and the password is checked behind it for the list of clients.
 */
export function authenticateMethod(parts: MemberComponents): UnaryMethod {
  const { machine, passwords, replica, clock, clients } = parts;
  const logins = new Logins(machine.auth, passwords, () => clock.now());
  const trials = new PasswordTrials(logins, machine.auth, clock);
  const rehash = new TokenRehash(parts, (user, hash) => proposed(parts, user, hash));
  return unary((bytes, reply, context) => {
    const { name, password } = decodeRequest(etcdserverpb.AuthenticateRequest, bytes);
    const connection = clients.connectionOf(context);
    const { address = '' } = context;
    replica.linearizable((error) => {
      if (error !== undefined) return reply(error, undefined);
      if (!machine.auth.isEnabled) {
        reply(ProtocolError.of('AuthNotEnabled'), undefined);
        return tryOut(parts, trials, { name, password }, connection, address);
      }
      // The password is checked against the user at this revision.
      const user = userCaller(name, machine.auth.revision);
      logIn(parts, logins, user, password, address).then(
        (token) => {
          rehash.afterLogin(user, password);
          connection?.provedToBe(name, user.authRevision);
          const body = new WireWriter(64).string(2, token).take();
          reply(undefined, parts.header.response(parts.store.currentRevision, body));
        },
        (failure: unknown) => {
          const refusal = asProtocolError(failure);
          if (refusal.reason === 'AuthFailed') {
            connection?.failedToBe(name);
            parts.rejectedLogins.add(name, address);
          }
          reply(refusal, undefined);
        },
      );
    });
  });
}

interface NamedPassword {
  readonly name: string;
  readonly password: string;
}

/** Notes whether the client will be let in when authentication is enabled. */
function tryOut(
  { machine, logger }: MemberComponents,
  trials: PasswordTrials,
  { name, password }: NamedPassword,
  connection: SeenConnection | undefined,
  address: string,
): void {
  if (connection === undefined) return;
  const { revision } = machine.auth;
  trials.isRight(name, password, address).then(
    (isRight) => (isRight ? connection.provedToBe(name, revision) : connection.failedToBe(name)),
    // The client is in the list without a login, as if it had shown no password.
    (error: unknown) => logger.debug('skipped a password check', { user: name, reason: String(error) }),
  );
}

async function logIn(
  parts: MemberComponents,
  logins: Logins,
  user: Caller,
  password: string,
  address: string,
): Promise<string> {
  const { jsonWebTokens, random } = parts;
  const { name } = user;
  await logins.check(name, password, address);
  const secret = jsonWebTokens === undefined ? randomLetters(random) : undefined;
  const digest = secret === undefined ? new Uint8Array(0) : sha256(secret);
  const { body } = await proposed(parts, user, digest);
  if (secret !== undefined) return `${secret}.${decodeLoginIndex(joined(body))}`;
  // The token has the revision of the password check, because the password may have changed since the login.
  if (jsonWebTokens?.sign !== undefined) return jsonWebTokens.sign(name, user.authRevision);
  throw ProtocolError.unnamed(
    GrpcStatus.Unimplemented,
    'conclave: this member can verify tokens but not issue them: --auth-token has no priv-key',
  );
}

function proposed({ replica }: MemberComponents, user: Caller, digest: Uint8Array): Promise<ApplyResult> {
  return new Promise((resolve, reject) => {
    replica.propose(user, CommandKind.Login, digest, (error, result) => {
      // The user was deleted or got another password meanwhile.
      if (error?.reason === 'InvalidAuthToken') reject(ProtocolError.of('AuthFailed'));
      else if (error !== undefined || result === undefined) reject(error ?? ProtocolError.of('Timeout'));
      else resolve(result);
    });
  });
}

function randomLetters(random: Random): string {
  return Array.from({ length: tokenLetters }, () => letters[random.below(letters.length)]).join('');
}
