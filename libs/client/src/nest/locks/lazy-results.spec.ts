import { Readable } from 'node:stream';
import { StreamableFile } from '@nestjs/common';
import { lastValueFrom, type Observable, of, Subject } from 'rxjs';
import { expect, it, onTestFinished } from 'vitest';
import { NestWorld } from '../methods/testing/nest-world.js';
import { WithLock } from './with-lock.js';

class Exports {
  @WithLock('export')
  async file(): Promise<StreamableFile> {
    return new StreamableFile(Readable.from(['row']));
  }

  @WithLock('export')
  async subject(): Promise<Subject<string>> {
    return new Subject();
  }

  @WithLock('export')
  async held(): Promise<Observable<string>> {
    return of('row');
  }
}

it('names each method once whose result runs without the lock', async () => {
  const world = new NestWorld();
  onTestFinished(() => world.closeAll());
  const exports = (await world.start({ providers: [Exports] })).get(Exports);
  for (let round = 0; round < 2; round += 1) {
    expect(await exports.file()).toBeInstanceOf(StreamableFile);
    await exports.subject();
    await lastValueFrom(await exports.held());
  }
  expect(world.logs.lines.filter((line) => line.startsWith('warn'))).toEqual([
    expect.stringContaining('Exports.file has returned a StreamableFile'),
    expect.stringContaining('Exports.subject has returned an Observable'),
  ]);
  expect(world.warnings).toEqual([]);
});
