import { type Timeline, type TimelineQuery, type TimelineRow } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { requireApp } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';
import { rowLines } from './timeline-lines.js';
import { exactTime, resolveTime } from '../base/times.js';
import { commandLine, positiveInteger } from '../base/words.js';

interface TimelineOptions {
  readonly since?: string;
  readonly until?: string;
  readonly limit: string;
}

const pageRowsMax = 100;

/** `conclave config timeline`: what happened in an environment or to an app, newest first. */
export async function timeline(
  session: ConfigSession,
  app: string | undefined,
  options: TimelineOptions,
): Promise<void> {
  const { env, terminal } = session;
  const limit = Number(positiveInteger('--limit', options.limit));
  const range = rangeOf(session, options);
  const subject = app ?? 'all apps';
  const result = await readPages(session, app, range, limit);
  const { rows, hasMore, retainedSince } = result;
  if (rows.length === 0) await requireApp(session, app);
  else if (!session.isJson) terminal.tell(`${subject} in '${env}', newest first`);
  session.show(result, () =>
    rows.length === 0
      ? [`no events for ${subject} in '${env}'${Object.keys(range).length === 0 ? '' : ' in this range'}`]
      : rows.flatMap((row) => rowLines(row, terminal)),
  );
  if (hasMore) terminal.tell('there are older rows; raise --limit, or pass --until');
  else if (retainedSince !== undefined && retainedSince > (range.since ?? 0))
    terminal.tell(`releases before ${exactTime(retainedSince, terminal.wallClock)} are no longer retained`);
  if (session.isJson || !rows.some(({ kind }) => kind === 'release')) return;
  const command = commandLine([
    'config',
    'restore',
    app ?? 'APP',
    '--env',
    env,
    '--dry-run',
    '--before',
    'TIME',
  ]);
  terminal.tell(`to preview the way back to before a row, pass its time to: ${command}`);
}

function rangeOf({ terminal }: ConfigSession, { since, until }: TimelineOptions): TimelineQuery {
  const range = {
    ...(since === undefined ? {} : { since: resolveTime(terminal, '--since', since) }),
    ...(until === undefined
      ? {}
      : { until: resolveTime(terminal, '--until', until, { allowsFuture: true }) }),
  };
  if ((range.since ?? 0) >= (range.until ?? Infinity))
    throw new UsageError('--since must be earlier than --until; swap them, or add dates');
  return range;
}

async function readPages(
  { center, env }: ConfigSession,
  app: string | undefined,
  range: TimelineQuery,
  limit: number,
): Promise<Timeline> {
  const rows: TimelineRow[] = [];
  for (;;) {
    const last = rows.at(-1);
    const query = {
      ...range,
      ...(last && { before: last.id }),
      limit: Math.min(limit - rows.length, pageRowsMax),
    };
    const page = await (app === undefined
      ? center.incidents.envTimeline(env, query)
      : center.incidents.timeline({ env, app }, query));
    rows.push(...page.rows);
    if (!page.hasMore || page.rows.length === 0 || rows.length >= limit) return { ...page, rows };
  }
}
