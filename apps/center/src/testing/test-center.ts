import { readFileSync } from 'node:fs';
import { parseGrant } from '@conclave/center-api';
import { nodeRuntime } from '@conclave/client';
import { ActivityService } from '../activity/audit/activity.service.js';
import { AuditService } from '../activity/audit/audit.service.js';
import { HistoryService } from '../activity/history/history.service.js';
import { CenterIndex } from '../activity/index/center-index.js';
import { SearchService } from '../activity/search/search.service.js';
import { type CenterApplication, createCenterApplication } from '../application/center-application.js';
import { CatalogueService } from '../catalogue/catalogue.service.js';
import { DraftService } from '../editing/draft/draft.service.js';
import { InstanceService } from '../fleet/instance/instance.service.js';
import { Principal } from '../platform/access/principal.js';
import { noMember } from '../platform/member/member-calls.js';
import { type CenterOptions } from '../platform/runtime/center-options.js';
import { type CenterRandom, systemRandom } from '../platform/runtime/random.js';
import {
  type CenterClock,
  type KeyringReader,
  type Member,
  type ProviderNetwork,
  type StoreClient,
} from '../platform/runtime/runtime.js';
import { ReleaseService } from '../release/direct/release.service.js';
import { RollbackService } from '../release/direct/rollback.service.js';
import { TrialService } from '../release/trial/trial.service.js';

export interface TestCenterOptions extends Partial<CenterOptions> {
  readonly wall: () => number;
  readonly clock?: Pick<CenterClock, 'setTimer'>;
  readonly random?: CenterRandom;
  readonly member?: Member;
  readonly providers?: ProviderNetwork;
  /** Registers the HTTP routes, which doubles the cost of a center. Without them, every request gets a 404. */
  readonly hasRoutes?: boolean;
  readonly onDefect?: (error: unknown) => void;
}

/** A real center that does not listen, with its most used services. `app.get` finds the others. */
export interface TestCenter extends CenterApplication {
  readonly activity: ActivityService;
  readonly audit: AuditService;
  readonly catalogue: CatalogueService;
  readonly drafts: DraftService;
  readonly history: HistoryService;
  readonly index: CenterIndex;
  readonly instances: InstanceService;
  readonly releases: ReleaseService;
  readonly rollbacks: RollbackService;
  readonly search: SearchService;
  readonly trials: TrialService;
  close(): Promise<void>;
}

/** A user of a store without authentication. */
export function person(name: string): Principal {
  return Principal.anybody.withAuthor({ kind: 'person', name });
}

/** A logged-in user with roles such as `config:editor:prod/shop/*`. */
export function userWith(name: string, ...roles: readonly string[]): Principal {
  return new Principal(
    name,
    roles.flatMap((role) => parseGrant(role) ?? []),
    false,
  );
}

/** The result arrives in a microtask, so a virtual clock cannot advance while the disk is busy. */
const keyringReader: KeyringReader = {
  readFile: (path) => new Promise((resolve) => resolve(readFileSync(path))),
};

export async function openTestCenter(
  client: StoreClient,
  testOptions: TestCenterOptions,
): Promise<TestCenter> {
  const {
    wall,
    clock: timers = nodeRuntime.clock,
    random = systemRandom,
    member = noMember,
    providers,
    hasRoutes = false,
    onDefect = () => undefined,
    ...options
  } = testOptions;
  const clock: CenterClock = { wall, setTimer: (ms, callback) => timers.setTimer(ms, callback) };
  const runtime = { client, clock, random, member, providers, keyringReader, defects: { report: onDefect } };
  const { app, openApi } = await createCenterApplication(runtime, { version: '1', ...options });
  if (!hasRoutes) Object.defineProperty(app, 'registerRouter', { value: () => Promise.resolve() });
  await app.init();
  return {
    app,
    openApi,
    activity: app.get(ActivityService),
    audit: app.get(AuditService),
    catalogue: app.get(CatalogueService),
    drafts: app.get(DraftService),
    history: app.get(HistoryService),
    index: app.get(CenterIndex),
    instances: app.get(InstanceService),
    releases: app.get(ReleaseService),
    rollbacks: app.get(RollbackService),
    search: app.get(SearchService),
    trials: app.get(TrialService),
    close: () => app.close(),
  };
}
