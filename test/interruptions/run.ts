import { denyAccess, expireTokens, grantAccess } from './access.js';
import { Application, type Surroundings, type Violation } from './application.js';
import { History } from './history.js';
import { Operator } from './operator.js';
import { longWaitMs, type Scenario, type Step, type Write } from './scenario.js';
import { type Sdk, type Site, type StartSite } from './sites/site.js';
import { show } from './subscribers/subscriber.js';

export interface Outcome {
  readonly violations: readonly Violation[];
  /** The result of each subscriber after the faults have stopped. */
  readonly results: readonly { readonly subject: string; readonly result: string }[];
}

/** Denied configuration is read again after 30 s, and a lost lease's keys can remain for its TTL. */
const recoveryLimitMs = 70_000;
const pollMs = 2_000;

/** Changes what every kind of subscriber shows. */
const lastWrites: readonly Write[] = [
  'put-many',
  'delete',
  'release-base',
  'release-main',
  'publish',
  'leave-queues',
  'join-queues',
  'register',
];

export async function runScenario(sdk: Sdk, startSite: StartSite, scenario: Scenario): Promise<Outcome> {
  const site = await startSite(sdk, scenario);
  const run = new Run(sdk, site, scenario);
  try {
    return await run.outcome();
  } finally {
    await run.close();
    await site.stop();
  }
}

class Run {
  private readonly history = new History();
  private readonly performed = new Set<Step['kind']>();
  private readonly violations: Violation[] = [];
  private readonly surroundings: Surroundings;
  private readonly application: Application;
  private readonly applications: Application[];
  private operator: Operator;
  private isInOutage = false;
  private isDenied = false;

  constructor(
    private readonly sdk: Sdk,
    private readonly site: Site,
    private readonly scenario: Scenario,
  ) {
    const { history, performed } = this;
    this.surroundings = {
      sdk,
      site,
      history,
      hasHad: (...kinds) => kinds.some((kind) => performed.has(kind)),
    };
    this.operator = new Operator(sdk, site, history, 0, scenario.hasAuthentication);
    this.application = new Application(this.surroundings, scenario.hasAuthentication);
    this.applications = [this.application];
  }

  async outcome(): Promise<Outcome> {
    await this.start();
    for (const step of this.scenario.steps) await this.perform(step);
    await this.heal();
    await this.recover();
    const results = this.results();
    if (this.violations.length === 0) await this.compareWithNewClient();
    if (this.violations.length === 0) await this.writeAgain();
    if (this.violations.length === 0) await this.checkEnd();
    return { violations: this.violations, results };
  }

  async close(): Promise<void> {
    for (const application of this.applications) await application.close();
    await this.operator.close();
  }

  /** No client can notice a wipe if the new store reaches the old revision first, so the old store gets a lead. */
  private async start(): Promise<void> {
    const { steps } = this.scenario;
    const wipeAt = steps.findIndex((step) => step.kind === 'replace-store' && step.keepsClusterId);
    await this.operator.start(wipeAt === -1 ? 0 : 2 * (steps.length - wipeAt));
    await this.checkConnection();
  }

  private async perform(step: Step): Promise<void> {
    const { site, operator, application } = this;
    this.performed.add(step.kind);
    switch (step.kind) {
      case 'write':
        await operator.write(step.write, step.key);
        // Separate releases that arrive at the same moment may be applied in any order.
        return site.wait(20);
      case 'subscribe':
        return application.subscribe(step, operator.position);
      case 'unsubscribe':
        return application.subscribed.at(step.index)?.subscriber.recording.unsubscribe();
      case 'change-registrations':
        return application.subscribed.forEach(({ subscriber }) => subscriber.registration?.change());
      case 'register-successor':
        return this.registerSuccessor();
      case 'wait':
        await site.wait(step.ms);
        return step.ms >= longWaitMs ? this.checkConnection() : undefined;
      case 'compact':
        return operator.compact();
      case 'reset-streams':
        return site.resetStreams();
      case 'outage':
        return this.beginOutage(step.isSilent);
      case 'cut-off-member':
        return site.cutOffMember();
      case 'replace-store':
        return this.replaceStore(step.keepsClusterId);
      case 'deny':
        this.isDenied = true;
        return this.changeAccess(denyAccess);
      case 'expire-tokens':
        return this.changeAccess(expireTokens);
      case 'hang-login':
        application.hangsAtLogin = true;
        return this.changeAccess(expireTokens);
      case 'heal':
        return this.heal();
    }
  }

  private beginOutage(isSilent: boolean): void {
    this.isInOutage = true;
    this.site.beginOutage(isSilent);
  }

  /** Members check access when a stream or watch opens. */
  private async changeAccess(change: typeof denyAccess): Promise<void> {
    await this.operator.request(change);
    this.site.resetStreams();
  }

  private async registerSuccessor(): Promise<void> {
    const { registration } =
      this.application.subscribed.find(({ subscriber }) => subscriber.registration)?.subscriber ?? {};
    const id = registration?.takeOver(this.operator.position.generation);
    if (id !== undefined) await this.operator.registerSuccessor(id);
  }

  private async replaceStore(keepsClusterId: boolean): Promise<void> {
    this.beginOutage(false);
    await this.operator.record();
    await this.operator.close();
    await this.site.replaceStore(keepsClusterId);
    this.operator = new Operator(this.sdk, this.site, this.history, 1, this.scenario.hasAuthentication);
    await this.operator.start(0);
  }

  private async heal(): Promise<void> {
    if (this.isDenied) await this.operator.request(grantAccess);
    this.isDenied = false;
    this.isInOutage = false;
    this.site.heal();
  }

  private async checkConnection(): Promise<void> {
    const { application } = this;
    const failure = this.isInOutage ? 'the store is unreachable' : await application.requestFailure();
    if (failure === undefined || application.connection !== 'connected') return;
    const detail = `it stays connected, although ${failure}`;
    this.violations.push({ rule: 'connected means working', subject: 'client.connection$', detail });
  }

  /** Waits until no subscriber violates a rule. A wrong emission never stops being one. */
  private async recover(): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += pollMs) {
      await this.site.wait(waitedMs === 0 ? 300 : pollMs);
      await this.operator.record();
      const found = this.applications.flatMap((application) => application.violations());
      if (found.length === 0 && this.application.connection === 'connected') return;
      if (waitedMs >= recoveryLimitMs) return void this.violations.push(...found);
    }
  }

  private results(): Outcome['results'] {
    return this.application.subscribed.flatMap(({ step, subscriber }) => {
      if (subscriber.result === undefined) return [];
      return { subject: step.name, result: subscriber.recording.end ?? show(subscriber.result()) };
    });
  }

  /** A new client must pass the same rules, so it reads what the running one has. */
  private async compareWithNewClient(): Promise<void> {
    const fresh = new Application(
      { ...this.surroundings, hasHad: () => false },
      this.scenario.hasAuthentication,
    );
    this.applications.push(fresh);
    for (const { step, subscriber } of this.application.subscribed)
      if (subscriber.isRepeatable === true) fresh.subscribe(step, this.operator.position);
    await this.recover();
  }

  /** Shows subscriptions that are right only because nothing has changed. */
  private async writeAgain(): Promise<void> {
    // No emission shows that a subscription "from now on" has begun, so it gets the time of a retry.
    await this.site.wait(11_000);
    await this.operator.record();
    this.history.settledAt = this.history.last;
    for (const write of lastWrites) await this.perform({ kind: 'write', write, key: 0 });
    await this.recover();
  }

  private async checkEnd(): Promise<void> {
    const { application, scenario, violations } = this;
    const wasWiped = scenario.steps.some((step) => step.kind === 'replace-store' && step.keepsClusterId);
    const warnings = application.warnings.filter((code) =>
      ['store-went-back', 'watch-lost-change'].includes(code),
    );
    if (show(warnings) !== show(wasWiped ? ['store-went-back'] : []))
      violations.push({
        rule: 'warnings are true',
        subject: 'onWarning',
        detail: `it got ${show(warnings)}`,
      });
    await application.close();
    await this.site.wait(100);
    for (const { step, subscriber } of application.subscribed)
      if (subscriber.recording.end === undefined && subscriber.outlivesClient !== true)
        violations.push({
          rule: 'ends as documented',
          subject: step.name,
          detail: 'it stays open after close()',
        });
  }
}
