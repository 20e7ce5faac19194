import { createHash } from 'node:crypto';
import { compare, type Entry, type KeyChange, op, type Revision } from '@conclave/client';
import { checkNotesPrefix, type CheckNoteRow, decodeCheckNote, instanceKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { filter, firstValueFrom, merge, mergeMap, type Observable } from 'rxjs';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { Instances } from '../../fleet/instance/instances.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { decodeReport } from '../../platform/store/instance-reports.js';
import { isCompacted } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type GroupTarget, type InstanceGroup, isHealthy, targetOf } from './instance-groups.js';
import { readRow } from './open-check.js';

/** For each app and environment, in addition to one for each group. */
const notesMax = 100;
const historyMs = 2_000;

/** An instance has begun to run user code with a candidate, and is not known to have survived that. */
export interface Note extends CheckNoteRow {
  readonly app: AppId;
  readonly key: string;
  readonly modRevision: Revision;
}

/** `stopped`: the process has announced its stop. `missing`: its report has ended without that. */
type Ending = 'stopped' | 'missing';

/** Identifies the candidates of a check, in any order. */
export function candidateIdOf(candidates: readonly string[]): string {
  return digest([...candidates].sort());
}

/** The ID of a group's note, and the prefix that it shares with the other groups of its build. */
export function noteIdsOf(
  candidateId: string,
  { build = '', key }: InstanceGroup,
): { readonly ofBuild: string; readonly ofGroup: string } {
  const ofBuild = digest([candidateId, build]);
  return { ofBuild, ofGroup: `${ofBuild}-${digest([key])}` };
}

function digest(parts: readonly string[]): string {
  return createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 16);
}

/** Reads the notes of begun checks, and finds out what has become of their instances. */
@Injectable()
export class BegunChecks {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly instances: Instances,
    private readonly clock: CenterClock,
  ) {}

  /** The newest notes of an app. It deletes older and malformed ones, which nothing else would remove. */
  async list(app: AppId, groups: number): Promise<readonly Note[]> {
    const keptMax = notesMax + groups;
    const { entries } = await this.client.kv.range(checkNotesPrefix(app), {
      prefix: true,
      limit: 2 * keptMax,
    });
    const notes = entries
      .flatMap((entry) => noteOf(app, entry) ?? [])
      .sort((a, b) => Number(b.modRevision - a.modRevision))
      .slice(0, keptMax);
    const kept = new Set(notes.map(({ key }) => key));
    await Promise.all(entries.filter(({ key }) => !kept.has(key)).map((entry) => this.remove(entry)));
    return notes;
  }

  async get(app: AppId, key: string): Promise<Note | undefined> {
    const entry = await this.client.kv.get(key);
    return entry === null ? undefined : noteOf(app, entry);
  }

  async remove({ key, modRevision }: Pick<Note, 'key' | 'modRevision'>): Promise<void> {
    await this.writer.commitMessages([compare.modRevision(key).equals(modRevision)], [op.delete(key)]);
  }

  /** The note's process while it is listed, or else how it has ended. */
  async processOf(note: Note): Promise<GroupTarget | Ending> {
    const id = { ...note.app, instance: note.instance };
    const entry = await this.client.kv.get(instanceKey(id));
    const row = entry === null ? undefined : readRow(decodeReport, entry.value);
    // A process that shares its ID with another one moves its report between two names.
    const others = (await this.instances.reports(id.env)).filter(
      (report) => report.id.app === id.app && report.id.instance !== id.instance,
    );
    const report = [...(row === undefined ? [] : [{ id, row }]), ...others].find((each) =>
      isSameProcess(note, targetOf(each)),
    );
    if (report !== undefined) return report.row.stopping === true ? 'stopped' : targetOf(report);
    // Without the history, nothing shows that the candidate is safe for another instance.
    return (await firstValueFrom(merge(this.ending$(note), after(this.clock, historyMs)))) ?? 'missing';
  }

  /** Whether the note's process was healthy when it began. True if the store has compacted that report. */
  async wasHealthy({ app, instance, modRevision: revision }: Note): Promise<boolean> {
    try {
      const entry = await this.client.kv.get(instanceKey({ ...app, instance }), { revision });
      const row = entry === null ? undefined : readRow(decodeReport, entry.value);
      return row === undefined || isHealthy(row);
    } catch (error) {
      if (isCompacted(error)) return true;
      throw error;
    }
  }

  /** Emits when the note's process has ended, also if that was in the past. */
  ending$({ app, instance, startedAt, modRevision }: Note): Observable<Ending> {
    const options = { fromRevision: modRevision, prevKv: true, trackKeys: false };
    const stateOf = (value: Uint8Array | undefined): Ending | 'running' => {
      const row = value && readRow(decodeReport, value);
      if (row === undefined || (row.startedAt ?? 0) !== startedAt) return 'missing';
      return row.stopping === true ? 'stopped' : 'running';
    };
    const stateAfter = (change: KeyChange): Ending | 'running' => {
      if (stateOf(change.prev) === 'stopped') return 'stopped';
      return change.type === 'put' ? stateOf(change.value) : 'missing';
    };
    return this.client.watch.events(instanceKey({ ...app, instance }), options).pipe(
      // After a compaction, a complete batch has the current report, if there is one.
      mergeMap(({ changes, complete }) =>
        complete && changes.length === 0 ? ['missing' as const] : changes.map(stateAfter),
      ),
      filter((state) => state !== 'running'),
    );
  }
}

export function isSameProcess(note: Note, { instanceId, startedAt }: GroupTarget): boolean {
  return note.instanceId === instanceId && note.startedAt === startedAt;
}

function noteOf(app: AppId, { key, value, modRevision }: Entry): Note | undefined {
  const row = readRow(decodeCheckNote, value);
  return row && { ...row, app, key, modRevision };
}
