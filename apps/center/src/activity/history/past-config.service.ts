import { CenterError, type PastConfig } from '@conclave/center-api';
import { formatRef, type NamespaceId, refText } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { withInheritedSecrets } from '../../fleet/declared/masked-documents.js';
import { type Principal } from '../../platform/access/principal.js';
import { checkNotDeleted } from '../../platform/namespace/deleted.js';
import { mergeOver } from '../../platform/namespace/inheritance.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { ConfigHistories } from './config-histories.js';
import { type ConfigHistory, historyTooShort } from './config-history.js';
import { type PastQuery } from './history.dto.js';
import { type Moment } from '../../pipeline/changes/release-chain.js';

/** The values that a namespace had earlier, with those that it inherited then. */
@Injectable()
export class PastConfigService {
  constructor(
    private readonly client: StoreClient,
    private readonly histories: ConfigHistories,
    private readonly declared: DeclaredSecrets,
  ) {}

  /** @throws CenterError `not-found` (rejects) when the releases of that time are not retained. */
  async read(principal: Principal, id: NamespaceId, when: PastQuery): Promise<PastConfig> {
    principal.check('viewer', [id]);
    await checkNotDeleted(this.client, [id]);
    const history = await this.histories.of(principal, id.env, [id]);
    const moment = momentOf(history, id, when);
    history.checkRetained(id, moment);
    const [release, layers] = [history.releaseAt(id, moment), history.at(moment)];
    const own = await layers(id);
    if (typeof release !== 'object' || own === undefined || own.isGone === true) {
      const first = history.chains.get(formatRef(id))?.releases[0]?.head.createdAt;
      throw historyTooShort(`${refText(id)} had no release in '${id.env}' at`, moment.at, first);
    }
    const bases = (await Promise.all(own.extends.map(layers))).filter((base) => base !== undefined);
    const visible = bases.filter(({ isVisible }) => isVisible);
    const hiddenBases = bases.flatMap(({ id: { app, namespace }, isVisible }) =>
      isVisible ? [] : { app, namespace },
    );
    const { paths } = await this.declared.of(id);
    return {
      ...(await withInheritedSecrets(this.declared, id.env, { ...mergeOver(own, visible), hiddenBases })),
      release: release.head.number.toString(),
      releasedAt: release.head.createdAt,
      ownContent: own.content,
      ...(paths.length > 0 && { secretPaths: paths }),
    };
  }
}

function momentOf(history: ConfigHistory, id: NamespaceId, { at, release }: PastQuery): Moment {
  if ((at === undefined) === (release === undefined))
    throw new CenterError({
      code: 'invalid',
      message: 'give either a time as `at`, or a number as `release`',
    });
  if (at !== undefined) return history.momentAt(at);
  const found = history.chains
    .get(formatRef(id))
    ?.releases.find(({ head }) => String(head.number) === release);
  if (found === undefined) {
    const message = `release ${release} of ${refText(id)} in ${id.env} does not exist, or is no longer retained`;
    throw new CenterError({ code: 'not-found', message });
  }
  return history.groups().find(({ releases }) => releases.includes(found))!.after;
}
