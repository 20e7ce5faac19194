import { expect, it, onTestFinished } from 'vitest';
import { startFixture } from '../../behavior/behavior-fixture.js';
import { preloadModule } from '../../behavior/sdk/child-process.js';
import { codeWith } from '../../docs/markdown.js';
import { postgresLogins } from './login-servers.js';
import { PageProgram } from './page-program.js';
import { postgresPrograms } from './postgres-server.js';

const page = 'docs/guides/resources.md';

/** An application with the guide's two TypeORM samples. For each line of input, it prints its database user. */
async function application(port: number): Promise<string> {
  return `
    import { createInterface } from 'node:readline';
    import { ConclaveModule } from '@conclave/client/nest';
    import { NestFactory } from '@nestjs/core';
    import { TypeOrmModule } from '@nestjs/typeorm';
    import { DataSource } from 'typeorm';
    ${await codeWith(page, 'class Login')}
    const options = { type: 'postgres', host: '127.0.0.1', port: ${port}, database: 'test', retryAttempts: 1 };
    const yourOptions = { useFactory: () => ({ ...options, username: 'unused', password: 'unused' }) };
    const imports = [${await codeWith(page, 'liveDataSource(Login')}];
    const app = await NestFactory.createApplicationContext({ module: class {}, imports }, { logger: ['error'] });
    const source = app.get(DataSource);
    for await (const _ of createInterface(process.stdin))
      console.log((await source.query('SELECT current_user AS name'))[0].name);`;
}

// `liveVariables` matters only under the preload, so the application needs its own process.
it.skipIf(postgresPrograms === undefined)(
  'tries a released login of TypeORM, and switches to it (install postgresql)',
  async () => {
    const server = await postgresLogins();
    onTestFinished(() => server.end());
    server.addUser('first', 'one');
    server.addUser('second', 'two');
    const fixture = await startFixture();
    await fixture.publish(
      { env: 'dev', app: 'shop', namespace: 'env' },
      'DB_USER=first',
      'DB_PASSWORD=one',
      '--secret',
    );
    const { address } = fixture.member;
    const appKey = (await fixture.cli('config keys show shop')).stdout.toString().trim();
    const app = new PageProgram(await application(server.port), address, '', {
      NODE_OPTIONS: `--import ${preloadModule('register.js')}`,
      CONCLAVE_URL: `conclave://${address}?env=dev&app=shop&vars=DB_USER,DB_PASSWORD`,
      CONCLAVE_SECRET_KEY: appKey,
      CONCLAVE_PRELOAD: 'on',
      CONCLAVE_START_TIMEOUT: '60s',
      XDG_CACHE_HOME: fixture.folder(),
    });
    const printedUsers = (): string[] => {
      app.child.stdin!.write('\n');
      return app.lines;
    };
    await expect.poll(printedUsers, { timeout: 120_000 }).toContain('first');
    await expect.poll(() => fixture.run('config instances shop')).toContain('up to date');

    await fixture.run('config set shop/env DB_USER=second DB_PASSWORD=wrong');
    const rejected = await fixture.cli('config release shop/env --wait --rollback-on-failure');
    expect(rejected.stderr).toMatch(/reject this release.*28P01.*nothing was released/);

    await fixture.run('config set shop/env DB_PASSWORD=two');
    await fixture.run('config release shop/env');
    await expect.poll(printedUsers).toContain('second');
    await expect.poll(() => server.connections('first')).toBe(0);
  },
);
