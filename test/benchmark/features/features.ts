import { repositoryRoot } from '../../members/member-process.js';
import { builtCheckout } from '../built-checkout.js';
import { alternate } from '../rounds.js';
import { apiFeatures } from './api-features.js';
import { cliFeatures } from './cli-features.js';
import { consoleFeatures } from './console-features.js';
import { type Feature, type Probe, type Round, type Setting, type Target } from './feature.js';
import { sdkFeatures } from './sdk-features.js';
import { fillSite } from './site-content.js';
import { Site } from './site.js';
import { targets } from './targets.js';

export const growthFactor = 10;

export interface FeatureOptions {
  readonly seed: number;
  readonly rounds: number;
  /** Selects the rows whose name contains one of these, in any case. */
  readonly names: readonly string[];
  /** Multiplies all sizes. */
  readonly scale: number;
  /** The folder of another built checkout. */
  readonly against?: string | undefined;
  /** The Node.js executable of applications. */
  readonly node?: string | undefined;
}

/** The figures of one row, by round. */
export interface Measured<Row extends Feature, Side extends string> {
  readonly row: Row;
  readonly figures: Partial<Record<Side, readonly number[]>>;
  /** The reason why the row has no figures. */
  readonly failure?: string;
}

export interface FeatureFigures {
  /** `other` is the other build at the large size. */
  readonly growth: readonly Measured<Feature, 'usual' | 'large' | 'baseline' | 'other'>[];
  readonly targets: readonly Measured<Target, 'own' | 'baseline' | 'other' | 'otherBaseline'>[];
}

type FilledSite = Omit<Setting, 'resources'>;
/** A side is left out if its site or its probe is missing. */
type Side = readonly [FilledSite | undefined, Probe | undefined];

/** @throws when a name selects no row. A row that fails does not stop the others. */
export async function measureFeatures(options: FeatureOptions): Promise<FeatureFigures> {
  const { seed, rounds, against, node = process.execPath } = options;
  const growing = [...apiFeatures, ...sdkFeatures, ...consoleFeatures, ...cliFeatures];
  const selected = selection([...growing, ...targets], options.names);
  const own = builtCheckout(repositoryRoot);
  const other = against === undefined ? undefined : builtCheckout(against);
  const open = async (
    sites: AsyncDisposableStack,
    build: typeof own,
    factor: number,
  ): Promise<FilledSite> => {
    process.stderr.write(`  filling a member of ${build.program} to ${factor} times the usual size\n`);
    const started = await Site.start({ build, seed, node, scale: factor * options.scale });
    const site = sites.adopt(started, () => started.remove());
    return { site, main: await fillSite(site) };
  };

  const growth: FeatureFigures['growth'][number][] = [];
  if (growing.some((row) => selected.has(row))) {
    await using sites = new AsyncDisposableStack();
    const usual = await open(sites, own, 1);
    const large = await open(sites, own, growthFactor);
    const otherLarge = other && (await open(sites, other, growthFactor));
    for (const row of growing.filter((each) => selected.has(each))) {
      const { probe, baseline } = row;
      growth.push(
        await measure(row, rounds, 0, {
          usual: [usual, probe],
          large: [large, probe],
          baseline: [usual, baseline?.probe],
          other: [otherLarge, probe],
        }),
      );
    }
  }

  const limited: FeatureFigures['targets'][number][] = [];
  if (targets.some((row) => selected.has(row))) {
    // New sites, so that both builds have done the same work before each row.
    await using sites = new AsyncDisposableStack();
    const ownSite = await open(sites, own, 1);
    const otherSite = other && (await open(sites, other, 1));
    for (const row of targets.filter((each) => selected.has(each))) {
      const { probe, baseline } = row;
      limited.push(
        await measure(row, rounds, 1, {
          own: [ownSite, probe],
          baseline: [ownSite, baseline?.probe],
          other: [otherSite, probe],
          otherBaseline: [otherSite, baseline?.probe],
        }),
      );
    }
  }
  return { growth, targets: limited };
}

function selection(rows: readonly Feature[], names: readonly string[]): ReadonlySet<Feature> {
  return new Set(
    names.flatMap((part) => {
      const found = rows.filter(({ name }) => name.toLowerCase().includes(part.toLowerCase()));
      if (found.length > 0) return found;
      throw new Error(
        `--shape: no row contains "${part}"; the rows are:\n${rows.map(({ name }) => name).join('\n')}`,
      );
    }),
  );
}

function measure<Row extends Feature, Name extends string>(
  row: Row,
  rounds: number,
  warmUps: number,
  sides: Readonly<Record<Name, Side>>,
): Promise<Measured<Row, Name>> {
  return measureSides(row, rounds, warmUps, sides).catch((error: unknown) => ({
    row,
    figures: {},
    failure: String(error),
  }));
}

async function measureSides<Row extends Feature, Name extends string>(
  row: Row,
  rounds: number,
  warmUps: number,
  sides: Readonly<Record<Name, Side>>,
): Promise<Measured<Row, Name>> {
  await using resources = new AsyncDisposableStack();
  const prepared = new Map<Name, Round>();
  for (const [name, [site, probe]] of Object.entries(sides) as [Name, Side][]) {
    if (site === undefined || probe === undefined) continue;
    const round = await probe({ ...site, resources });
    for (let count = 0; count < warmUps; count += 1) await round();
    prepared.set(name, round);
  }
  return {
    row,
    figures: await alternate(row.name, [...prepared.keys()], rounds, (name) => prepared.get(name)!()),
  };
}
