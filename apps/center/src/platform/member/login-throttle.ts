import { CenterError } from '@conclave/center-api';

const windowMs = 60_000;
export const guessesPerUser = 10;
/** Higher, because all users behind a proxy share its address. */
export const guessesPerAddress = 100;

interface Guess {
  readonly name: string;
  readonly at: number;
}

/**
 * Limits password guessing. A guess counts from its start, so that parallel requests gain nothing, and until it
 * proves correct. Repeating one counts once, so that a script with an old password does not lock its user out.
 */
export class LoginThrottle {
  /** By address, then by the digest of the credentials. Both levels are ordered by their newest guess. */
  private readonly guesses = new Map<string, Map<string, Guess>>();

  constructor(private readonly now: () => number) {}

  /** @throws CenterError `unavailable` when the address has to wait. */
  begin(address: string, name: string, digest: string): void {
    const now = this.now();
    const isRecent = ({ at }: Guess): boolean => Math.abs(now - at) < windowMs;
    for (const [oldest, guesses] of this.guesses) {
      if ([...guesses.values()].some(isRecent)) break;
      this.guesses.delete(oldest);
    }
    const recent = [...(this.guesses.get(address) ?? [])].filter(([, guess]) => isRecent(guess));
    if (recent.some(([known]) => known === digest)) return;
    const ofUser = recent.filter(([, guess]) => guess.name === name);
    if (ofUser.length >= guessesPerUser || recent.length >= guessesPerAddress)
      throw new CenterError({ code: 'unavailable', message: 'too many failed logins; retry in a minute' });
    this.guesses.delete(address);
    this.guesses.set(address, new Map([...recent, [digest, { name, at: now }]]));
  }

  /** Stops counting a guess that was correct, or that the store did not check. */
  forget(address: string, digest: string): void {
    this.guesses.get(address)?.delete(digest);
  }
}
