import { IsInt, ValidateNested } from 'class-validator';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { definitionOf } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { logger } from '../module/logger.js';
import { ConfigClass, ConfigKey } from './decorators.js';

class Pool {
  @ConfigKey('size') @IsInt() size: number = 1;
  @ConfigKey('max-idle') @IsInt() maxIdle: number = 1;
}

@ConfigClass({ namespace: 'db' })
class Database {
  @ConfigKey('max-wait') @IsInt() maxWait: number = 1;
  @ValidateNested() pool: Pool = new Pool();
}

describe('@ConfigKey in a nested class', () => {
  it('is ignored, with one warning for each property that it would change', async () => {
    const warn = vi.spyOn(logger, 'warn').mockReturnValue();
    const center = new FakeCenter();
    center.publish({ db: { content: 'pool: { size: 2, max-idle: 5 }' } });
    const client = center.client();
    const ref = await client.config.ref(Database);
    center.publish({ db: { content: 'pool: { size: 3, max-idle: 5 }' } });
    await center.clock.settle();
    expect(ref.value.pool).toMatchObject({ size: 3, maxIdle: 1 });
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/^Pool\.maxIdle .*\(nested-config-key\)$/)]]);
    warn.mockRestore();
    await client.close();
  });
});

describe('@ValidateNested() without a known class', () => {
  it('causes one warning for each property, because nothing is validated or redacted there', () => {
    @ConfigClass({ namespace: 'db' })
    class Pools {
      @ValidateNested() optional: Pool | string = 'none';
      @ValidateNested() list: Pool[] = [];
      @ValidateNested() annotated: Pool = new Pool();
      @ValidateNested() initialized = new Pool();
    }
    const warn = vi.spyOn(logger, 'warn').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    for (const size of [2, 3]) {
      const pool = { size };
      definitionOf(Pools).validate({ optional: pool, list: [pool], annotated: pool, initialized: pool });
    }
    const messages = warn.mock.calls.map(([message]) => String(message));
    expect(messages.filter((message) => message.endsWith('(type-unknown)'))).toEqual([
      expect.stringMatching(/^Pools\.optional .*@Type/),
      expect.stringMatching(/^Pools\.list .*@Type/),
    ]);
  });
});
