import { type World } from '../world/world.js';
import { AccessIsBounded } from './access-is-bounded.js';
import { type Checker, type Report } from './checker.js';
import { CohortSizes } from './cohort-sizes.js';
import { ConnectionsArePermitted } from './connections-are-permitted.js';
import { EmergenciesAreBounded } from './emergencies-are-bounded.js';
import { ExportIsTheRelease } from './export-is-the-release.js';
import { HarmStaysInCohort } from './harm-stays-in-cohort.js';
import { NewInstanceCanStart } from './new-instance-can-start.js';
import { NoEditIsLost } from './no-edit-is-lost.js';
import { OnlyReleasesChangeValues } from './only-releases-change-values.js';
import { PastIsTrue } from './past-is-true.js';
import { RejectionBlocks } from './rejection-blocks.js';
import { RestartsAreConfirmed } from './restarts-are-confirmed.js';
import { ReviewIsTheChange } from './review-is-the-change.js';
import { RevokingIsSafe } from './revoking-is-safe.js';
import { RotationsAreTrue } from './rotations-are-true.js';
import { SecretsStaySecret } from './secrets-stay-secret.js';
import { StatusIsTrue } from './status-is-true.js';
import { SuccessIsObserved } from './success-is-observed.js';
import { TeamsAreIndependent } from './teams-are-independent.js';
import { TwoPeople } from './two-people.js';
import { UndoneStaysUndone } from './undone-stays-undone.js';
import { VerdictsAreTrue } from './verdicts-are-true.js';
import { WebhookMessages } from './webhook-messages.js';
import { WorkEnds } from './work-ends.js';
import { PhasesAreTrue } from './phases-are-true.js';

type Checkers = Readonly<Record<string, readonly (new (world: World, report: Report) => Checker)[]>>;

/** The checkers of each invariant, by the name that begins its signatures. */
export const invariants = {
  values: [OnlyReleasesChangeValues, ExportIsTheRelease],
  start: [NewInstanceCanStart],
  review: [ReviewIsTheChange, WebhookMessages],
  rejection: [RejectionBlocks],
  harm: [HarmStaysInCohort, CohortSizes],
  'two-people': [TwoPeople, ConnectionsArePermitted],
  undone: [UndoneStaysUndone],
  secrets: [SecretsStaySecret],
  teams: [TeamsAreIndependent],
  status: [StatusIsTrue],
  edits: [NoEditIsLost],
  work: [WorkEnds],
  past: [PastIsTrue],
  emergency: [EmergenciesAreBounded],
  access: [AccessIsBounded],
  outcomes: [SuccessIsObserved, RotationsAreTrue],
} satisfies Checkers;

/** For a fleet under `conclave run`. The other checkers expect instances that apply a release at once. */
export const restartInvariants: Checkers = {
  outcomes: [RestartsAreConfirmed],
  secrets: [SecretsStaySecret],
  work: [WorkEnds],
};

export const deploymentInvariants: Checkers = { ...restartInvariants, outcomes: [PhasesAreTrue] };

export const rotationInvariants: Checkers = {
  ...restartInvariants,
  outcomes: [RotationsAreTrue, RevokingIsSafe],
};

export const verdictInvariants = { verdicts: [VerdictsAreTrue], work: [WorkEnds] } satisfies Checkers;

export type Invariant = keyof typeof invariants | keyof typeof verdictInvariants;
