import { type WaitingLogin } from './login-queue.js';

/** The waiting logins of one address, by name. */
type Names = Map<string, WaitingLogin[]>;

/**
 * Waiting logins, taken in turns: one of each address, and of an address one of each name. Addresses that had no turn
 * yet come first, the newest of them before all others.
 *
 * Invariants: `byAddress` has no empty maps and lists; each of its addresses is in one of `new` and `known`.
 */
export class LoginTurns {
  private readonly byAddress = new Map<string, Names>();
  /** The addresses without a turn, in the order in which they came. */
  private readonly new: string[] = [];
  /** The addresses that had a turn, in the order of their last one. */
  private readonly known = new Set<string>();

  countOf({ address, name }: WaitingLogin): number {
    return this.byAddress.get(address)?.get(name)?.length ?? 0;
  }

  add(login: WaitingLogin): void {
    const { address, name } = login;
    let names = this.byAddress.get(address);
    if (names === undefined) {
      names = new Map();
      this.byAddress.set(address, names);
      this.new.push(address);
    }
    const logins = names.get(name);
    if (logins === undefined) names.set(name, [login]);
    else logins.push(login);
  }

  take(): WaitingLogin | undefined {
    const [longest] = this.known;
    const address = this.new.pop() ?? longest;
    if (address === undefined) return undefined;
    const names = this.byAddress.get(address) as Names;
    const [[name, logins]] = names as unknown as [[string, WaitingLogin[]]];
    const login = logins.shift();
    // Whoever had a turn goes to the end of the line.
    names.delete(name);
    if (logins.length > 0) names.set(name, logins);
    this.known.delete(address);
    if (names.size > 0) this.known.add(address);
    else this.byAddress.delete(address);
    return login;
  }
}
