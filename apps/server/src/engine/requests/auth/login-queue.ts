import { LoginTurns } from './login-turns.js';

/** A password that waits to be checked. */
export interface WaitingLogin {
  /** The address of the client. */
  readonly address: string;
  /** The user. All unknown users have one name, so that made-up names do not crowd out real ones. */
  readonly name: string;
  /** True when the password is certainly wrong. It is checked all the same, because the time must not tell. */
  readonly isHopeless?: boolean;
  /** Checks the password. Resolves with false when it was wrong. */
  readonly check: () => Promise<boolean>;
  /** Tells the client that too many wait. */
  readonly refuse: () => void;
}

/** The largest number of logins of one name and address that wait. Those behind them would wait for too long. */
const waitingMax = 16;
/** With each check that ends, so many others are refused. Whoever tries again at once would keep the member busy. */
const refusedPerCheck = 16;
/** The largest number of refusals that wait. Further ones are told at once. */
const refusalsMax = 10_000;
/** A wrong password puts later logins of its user and address behind all others for this long. */
const suspectMs = 60_000;
const suspectsMax = 100_000;

/**
 * Lets one login after the other have its password checked. That takes tens of milliseconds by design, so whoever
 * tries many passwords could keep everybody else out. Therefore:
 *
 * - Addresses take turns, and so do the names of one address.
 * - An address that was not there before comes first. Those that try one password after the other were.
 * - Logins that are certainly wrong come last, and so do those whose user and address had a wrong password lately.
 */
export class LoginQueue {
  private readonly usual = new LoginTurns();
  private readonly suspicious = new LoginTurns();
  private readonly refusals: WaitingLogin[] = [];
  /** When the last wrong password came, by address and name. */
  private readonly suspects = new Map<string, number>();
  private isChecking = false;

  constructor(private readonly now: () => number) {}

  add(login: WaitingLogin): void {
    const lastMistake = this.suspects.get(keyOf(login)) ?? Number.NEGATIVE_INFINITY;
    const isSuspect = login.isHopeless === true || this.now() - lastMistake < suspectMs;
    const turns = isSuspect ? this.suspicious : this.usual;
    if (turns.countOf(login) < waitingMax) turns.add(login);
    else if (this.refusals.length < refusalsMax) this.refusals.push(login);
    else login.refuse();
    this.next();
  }

  private next(): void {
    if (this.isChecking) return;
    const login = this.usual.take() ?? this.suspicious.take();
    if (login === undefined) return;
    this.isChecking = true;
    void login.check().then((isRight) => {
      this.isChecking = false;
      this.judge(login, isRight);
      for (const refused of this.refusals.splice(0, refusedPerCheck)) refused.refuse();
      this.next();
    });
  }

  private judge(login: WaitingLogin, isRight: boolean): void {
    const key = keyOf(login);
    // Deleted first, so that the map stays in the order of the last mistakes.
    this.suspects.delete(key);
    if (isRight) return;
    this.suspects.set(key, this.now());
    for (const oldest of this.suspects.keys()) {
      if (this.suspects.size <= suspectsMax) return;
      this.suspects.delete(oldest);
    }
  }
}

function keyOf({ address, name }: WaitingLogin): string {
  return `${address} ${name}`;
}
