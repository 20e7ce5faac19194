import { firstValueFrom } from 'rxjs';
import { expect, it } from 'vitest';
import { internal, type InternalConfigOptions } from '../model/config-options.js';
import { FakeCenter } from '../testing/fake-center.js';

it.each([
  [false, 'gray'],
  [true, 'current'],
])('a client with ignoresGray %s reads the %s release', async (ignoresGray, mode) => {
  const center = new FakeCenter();
  center.publish({ main: { content: 'mode: current' } });
  center.publish({ main: { content: 'mode: gray', gray: { rule: 'a', match: { instances: ['pod-1'] } } } });
  const options: Partial<InternalConfigOptions> = { [internal]: { ignoresGray } };
  expect((await firstValueFrom(center.client(options).config.document$('main'))).tree).toEqual({ mode });
});
