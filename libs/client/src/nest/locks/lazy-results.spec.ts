import { PassThrough } from 'node:stream';
import { Controller, Get, StreamableFile } from '@nestjs/common';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { expect, it, onTestFinished } from 'vitest';
import { NestWorld } from '../methods/testing/nest-world.js';
import { WithLock } from './with-lock.js';

@Controller()
class Exports {
  readonly streams: PassThrough[] = [];

  @Get('export')
  @WithLock('export')
  async file(): Promise<StreamableFile> {
    const stream = new PassThrough();
    this.streams.push(stream);
    return new StreamableFile(stream);
  }
}

it('a route holds its lock until its file is sent', async () => {
  const world = new NestWorld();
  const module = await world.compile({ controllers: [Exports] });
  const app = await module.createNestApplication<NestFastifyApplication>(new FastifyAdapter()).init();
  onTestFinished(() => world.close(app));
  const { streams } = app.get(Exports);
  const responses = Promise.all([1, 2].map(async () => (await app.inject({ url: '/export' })).body));
  await expect.poll(() => streams[0]?.readableFlowing).toBe(true);
  await world.clock.advance(120_000);
  expect(streams).toHaveLength(1);
  streams[0]!.end('first');
  await expect.poll(() => streams).toHaveLength(2);
  streams[1]!.end('second');
  expect(await responses).toEqual(['first', 'second']);
  expect(world.logs.has('warn', 'Exports')).toBe(false);
});
