import { setTimeout as pause } from 'node:timers/promises';
import { type ConclaveClient, createClient } from '@conclave/client';
import { CenterClient } from '@conclave/client/admin';
import { BadChanges } from './bad-changes/bad-changes.js';
import { configApp, configNamespace, electionName, type Report } from './report.js';
import { Member } from './stage/member.js';
import { Observations } from './stage/observations.js';
import { Screen } from './stage/screen.js';
import { Troupe } from './stage/troupe.js';

/** The default environment of the SDK. */
const env = 'dev';
const workers = ['ada', 'ben', 'cleo'];
const changesBeforeEachKill = 12;
const kills = 2;
const changePauseMs = 600;

const settings: readonly (readonly [string, readonly string[]])[] = [
  ['greeting', ['hello', 'bonjour', 'hallo', 'ciao', 'hola']],
  ['batch-size', ['10', '25', '50', '100']],
  ['feature.dark-mode', ['on', 'off']],
];

/** Publishes one release after the other. Every worker must receive each of them. */
class ConfigAuthor {
  private readonly center: CenterClient;
  private readonly ref = { app: configApp, namespace: configNamespace };
  private count = 0;

  constructor(
    url: string,
    private readonly observations: Observations,
    private readonly screen: Screen,
  ) {
    this.center = new CenterClient({ url, author: { kind: 'program', name: 'demo' } });
  }

  async prepare(): Promise<void> {
    await this.center.createApp({ name: configApp });
    await this.center.createNamespace(configApp, { name: configNamespace });
  }

  async change(): Promise<void> {
    const [name, values] = settings[this.count % settings.length];
    const value = values[Math.floor(this.count / settings.length) % values.length];
    this.count++;
    await this.center.editDraft({ env, ...this.ref }, { set: { [name]: value } });
    const { documents } = await this.center.release({ env, documents: [this.ref] });
    const release = documents[0]?.release ?? '';
    this.observations.released(release);
    this.screen.event(`config: ${name} = ${value} (release ${release})`, '\x1b[36m');
  }
}

async function main(): Promise<void> {
  process.stdout.write('Starting a member and three workers …\n');
  const member = await Member.start();
  try {
    await new CenterClient({ url: member.url, author: { kind: 'program', name: 'demo' } }).createEnv({
      name: env,
    });
    // The live view clears the screen, so the transcript comes last.
    if (!process.argv.includes('--bad-changes')) await showLiveView(member);
    await new BadChanges(member.url).play();
  } finally {
    await member.stop();
  }
}

async function showLiveView(member: Member): Promise<void> {
  const observations = new Observations();
  const title = `Conclave demo: three Nest workers, one member; look at ${member.url}/console/${env}`;
  const screen = new Screen(process.stdout, title);
  const client = createClient({ endpoints: [member.url] });
  const troupe = new Troupe(
    member.url,
    new URL('./worker/main.js', import.meta.url),
    (worker, report: Report) => {
      observations.take(worker, report);
      screen.take(worker, report);
    },
  );
  try {
    await play({
      client,
      troupe,
      observations,
      screen,
      author: new ConfigAuthor(member.url, observations, screen),
    });
  } finally {
    await troupe.stop();
    await client.close();
    screen.close();
  }
  summarise(observations);
}

interface Stage {
  readonly client: ConclaveClient;
  readonly troupe: Troupe;
  readonly observations: Observations;
  readonly screen: Screen;
  readonly author: ConfigAuthor;
}

async function play(stage: Stage): Promise<void> {
  const { author } = stage;
  await author.prepare();
  await author.change();
  await Promise.all(workers.map((name) => enter(stage, name)));
  for (let kill = 0; kill < kills; kill++) {
    await changeFor(author, changesBeforeEachKill);
    const name = await killLeader(stage);
    await changeFor(author, 6);
    await enter(stage, name);
  }
  await changeFor(author, changesBeforeEachKill);
  await allSeen(stage);
}

async function enter({ troupe, screen }: Stage, name: string): Promise<void> {
  screen.starting(name);
  screen.running(name, await troupe.start(name));
}

async function changeFor(author: ConfigAuthor, changes: number): Promise<void> {
  for (let change = 0; change < changes; change++) {
    await author.change();
    await pause(changePauseMs);
  }
}

/** Kills the leading worker, and waits until another one has taken over. */
async function killLeader({ client, troupe, observations, screen }: Stage): Promise<string> {
  const election = client.elections.election(electionName);
  const leader = await election.leader();
  if (leader === null) throw new Error('no leader was elected, though three workers campaign');
  const before = observations.elections;
  observations.killed(leader.text, await troupe.kill(leader.text));
  screen.killed(leader.text);
  while (observations.elections === before) await pause(50);
  return leader.text;
}

/** Waits until the last change has reached all workers. */
async function allSeen({ troupe, observations }: Stage): Promise<void> {
  const last = observations.releaseCount - 1;
  for (let attempt = 0; attempt < 100; attempt++) {
    if (troupe.names.every((name) => observations.sawAll(name, last))) return;
    await pause(50);
  }
}

function summarise(observations: Observations): void {
  const { releaseCount, releasesDelivered, lockHandOvers, elections, overlaps } = observations;
  const overlapText = overlaps === 0 ? 'zero overlaps' : `${overlaps} OVERLAPS`;
  process.stdout.write(
    `\n${releaseCount} releases, ${releasesDelivered} times seen in workers; ` +
      `${lockHandOvers} lock transfers; ${elections} elections (${kills} leaders killed); ${overlapText}\n`,
  );
  if (overlaps !== 0) process.exitCode = 1;
}

await main();
