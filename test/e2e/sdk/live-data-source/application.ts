import { type ConclaveClient } from '@conclave/client';
import { internalsOf } from '@conclave/client/internal';
import {
  ConfigClass,
  ConfigKey,
  getConclaveToken,
  type DatabaseLogin,
  liveDataSource,
  type LiveDataSourceOptions,
} from '@conclave/client/nest';
import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
import { type RotatedPath } from '@conclave/config-model';
import { Test } from '@nestjs/testing';
import { TypeOrmModule, type TypeOrmModuleOptions } from '@nestjs/typeorm';
import { DataSource } from 'typeorm';
import { expect, onTestFinished } from 'vitest';

export type DatabaseType = 'postgres' | 'mariadb';

@ConfigClass({ namespace: 'db' })
class Login {
  @ConfigKey('username') username?: string;
  @ConfigKey('password') password?: string;
  @ConfigKey('database') database?: string;
  @ConfigKey('port') port?: number;
  @ConfigKey('url') url?: string;
}

export interface Application {
  readonly source: DataSource;
  /** Resolves to the reason if the release has failed. */
  release(login: DatabaseLogin): Promise<string | undefined>;
  /** What it reports about the previous value. @param path default `username`. */
  rotation(path?: string): Pick<RotatedPath, 'state' | 'missing'> | undefined;
  advance(ms: number): Promise<void>;
  close(): Promise<void>;
}

/** Its clock stands still, so nothing ends by a drain time. @param live undefined for plain TypeORM. */
export async function application(
  options: object,
  live?: LiveDataSourceOptions & { readonly login: DatabaseLogin },
): Promise<Application> {
  const typeOrm = {
    useFactory: () => ({ retryAttempts: 1, poolSize: 3, ...options }) as TypeOrmModuleOptions,
  };
  const { login = {}, ...limits } = live ?? {};
  const imports = [
    TestConclaveModule.with({ config: { db: { ...login } } }),
    TypeOrmModule.forRootAsync(live === undefined ? typeOrm : liveDataSource(Login, typeOrm, limits)),
  ];
  const module = await (await Test.createTestingModule({ imports }).compile()).init();
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => (closing ??= module.close());
  onTestFinished(close);
  const { outcomes, rotations } = internalsOf(module.get<ConclaveClient>(getConclaveToken()).config)!;
  const outcome = () => outcomes.outcomeOf('test/db', 'test/db', []);
  return {
    source: module.get(DataSource),
    close,
    advance: (ms) => module.get(TestConclave).fake.advance(ms),
    release: async (next) => {
      await module.get(TestConclave).publish('db', { ...next });
      await expect.poll(() => outcome().state, { interval: 5 }).not.toBe('in-progress');
      return outcome().reason;
    },
    rotation: (wanted = 'username') => {
      const found = rotations.of('test/db', 'test/db').find(({ path }) => path === wanted);
      return found && { state: found.state, missing: found.missing };
    },
  };
}

export async function userOf(runner: Pick<DataSource, 'query'>): Promise<string> {
  return (await runner.query<{ name: string }[]>('SELECT current_user AS name'))[0].name.split('@')[0];
}
