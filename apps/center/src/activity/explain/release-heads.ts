import {
  chooseGray,
  type CurrentRow,
  type DocumentHead,
  type ExtendedRelease,
  formatRef,
  type GrayRow,
  type InstanceTraits,
  type KeptRelease,
} from '@conclave/config-model';
import { type LiveRow, ofKind } from '../../platform/store/live-rows.js';

export const noRelease: KeptRelease = { release: 0n, sha256: '' };

/** The current and gray releases of an environment. Namespaces are named `app/namespace`. */
export class ReleaseHeads {
  private readonly current = new Map<string, { readonly app: string; readonly row: CurrentRow }>();
  private readonly gray = new Map<string, Map<string, GrayRow>>();

  constructor(env: string, rows: readonly LiveRow[]) {
    for (const { key, row } of ofKind(rows, 'current'))
      if (key.id.env === env) this.current.set(formatRef(key.id), { app: key.id.app, row });
    for (const { key, row } of ofKind(rows, 'gray')) {
      const name = formatRef(key.id);
      if (key.id.env === env)
        this.gray.set(name, (this.gray.get(name) ?? new Map<string, GrayRow>()).set(key.rule, row));
    }
  }

  namesOf(app: string): readonly string[] {
    return [...this.current]
      .filter(([, head]) => head.app === app)
      .map(([name]) => name)
      .sort();
  }

  /** What an instance with these traits should report. Without traits, no gray rule matches. */
  expected(name: string, traits?: InstanceTraits): KeptRelease {
    const { identity, bases } = this.choose(name, traits);
    return { ...identity, extends: new Map(bases.map((base) => [base, this.choose(base, traits).identity])) };
  }

  /** The gray release that has the reported content. */
  grayOf(name: string, reported: ExtendedRelease): readonly [rule: string, row: GrayRow] | undefined {
    return [...(this.gray.get(name) ?? [])].find(([, row]) => isSame(row, reported));
  }

  /** True when the release is current, or its gray rule still exists. */
  isServed(name: string, reported: ExtendedRelease): boolean {
    return (
      isSame(this.current.get(name)?.row ?? noRelease, reported) || this.grayOf(name, reported) !== undefined
    );
  }

  private choose(
    name: string,
    traits: InstanceTraits | undefined,
  ): { readonly identity: ExtendedRelease; readonly bases: readonly string[] } {
    const chosen = traits && chooseGray(this.gray.get(name) ?? new Map<string, GrayRow>(), traits);
    const head = chosen?.row ?? this.current.get(name)?.row;
    const { release, sha256 } = head ?? noRelease;
    return {
      identity: { release, sha256, ...(chosen && { gray: chosen.rule }) },
      bases: head?.extends.map(formatRef) ?? [],
    };
  }
}

function isSame(head: Pick<DocumentHead, 'release' | 'sha256'>, reported: ExtendedRelease): boolean {
  return head.release === reported.release && head.sha256 === reported.sha256;
}
