import { type NamespaceName } from '@conclave/center-api';
import { type Draw } from '../generated-edits/draw.js';
import { Violation } from '../generated-edits/oracle.js';
import { type ConsoleUser } from './console-user.js';
import { eventually, StoredViolation } from './eventually.js';
import { type World } from './world.js';

/** A word that a user has typed, and that occurs nowhere else. */
export interface Mark {
  readonly word: string;
  readonly author: ConsoleUser;
  /** The top-level key that it belongs to. */
  readonly key: string;
  wasStored: boolean;
}

/** The lines of this value must stay apart. */
const note = 'note: |-\n  first\n  second\n';
export const firstReleases = [`a: zero\nb: zero\n${note}`, `a: one\nb: one\n${note}`];

/** One seed's namespace, and everything that its users have typed. */
export class Session {
  readonly steps: string[] = [];
  /** The release whose page each user has opened last. */
  readonly openedReleases = new Map<ConsoleUser, number>();
  /** The marks that no release has, and that no user has chosen to discard. */
  private marks: Mark[] = [];
  private typedCount = 0;

  constructor(
    readonly world: World,
    readonly name: NamespaceName,
    readonly draw: Draw,
  ) {}

  get path(): string {
    const { env, app, namespace } = this.name;
    return `/${env}/${app}/${namespace}`;
  }

  /** Returns a new word, and follows it from now on. */
  mark(author: ConsoleUser, key: string): string {
    const word = `q${(this.typedCount += 1)}z`;
    this.marks.push({ word, author, key, wasStored: false });
    return word;
  }

  /** Stops following the marks that a user has chosen to discard. */
  discard(isDiscarded: (mark: Mark) => boolean): void {
    this.marks = this.marks.filter((mark) => !isDiscarded(mark));
  }

  /** Checks that each mark is in the draft, or was never stored and is visible to its author as unsaved. */
  async checkMarks(): Promise<void> {
    await eventually(async () => {
      for (const { word, author } of await this.unstoredMarks()) {
        if (!(await author.shownText()).includes(word) && (await author.unsavedElsewhere.count()) === 0)
          throw new Violation('dropped', `${word} of ${author.name} is neither in the draft nor on the page`);
      }
    });
  }

  /** Reads the draft. Every read checks for overwritten marks, because a save can arrive after the step that began it. */
  async unstoredMarks(): Promise<readonly Mark[]> {
    const { draft, current } = await this.world.root.namespace(this.name);
    const { content } = draft ?? current!;
    if (content.includes('firstsecond'))
      throw new StoredViolation('line-breaks', 'the lines of note were joined');
    this.discard(({ word }) => current!.content.includes(word));
    for (const mark of this.marks) mark.wasStored ||= content.includes(mark.word);
    const unstored = this.marks.filter(({ word }) => !content.includes(word));
    const lost = unstored.find(({ wasStored }) => wasStored);
    if (lost !== undefined)
      throw new StoredViolation('overwritten', `${lost.word} of ${lost.author.name} has left the draft`);
    return unstored;
  }
}
