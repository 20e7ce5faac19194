// @slow
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Command } from '../../e2e/packages/command.js';
import { compile } from '../../e2e/packages/compilers.js';
import { PackedPackages } from '../../e2e/packages/packed-packages.js';
import { postgresPrograms, PostgresServer } from '../../e2e/sdk/postgres-server.js';
import { freePorts } from '../../members/free-ports.js';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { compilerOptions, installWithSdk } from '../installation.js';

/** Each commit takes 50 ms, so a lock that is released before it loses an update every time. */
const schema = [
  'CREATE TABLE product AS SELECT 0 AS stock',
  "CREATE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.05); RETURN NULL; END'",
  'CREATE CONSTRAINT TRIGGER slow_commit AFTER UPDATE ON product INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION delay()',
];

it.skipIf(postgresPrograms === undefined)(
  'no sale is lost with a transaction and Sentry above @WithLock',
  async () => {
    const packed = PackedPackages.create();
    onTestFinished(() => packed.remove());
    const project = packed.emptyFolder('transactions');
    for (const folder of ['packages/transactions', 'transactions/application'])
      cpSync(join(repositoryRoot, 'test/guest', folder), project, { recursive: true });
    installWithSdk(packed, project);
    expect(compile(project, { compilerOptions })).toBe('');

    const postgres = await PostgresServer.start();
    onTestFinished(() => postgres.end());
    postgres.execute(...schema);
    const member = await MemberProcess.create('conclave');
    onTestFinished(() => member.remove());
    await member.start();

    const [port] = await freePorts(1);
    const command = [process.execPath, 'main.js', postgres.folder, member.address, String(port)];
    const application = await new Command(command, project, { HOME: project }).exits(0);
    expect(await application.json(), application.output).toEqual({
      stocks: { 'typeorm route': 0, 'typeorm message': 0, 'cls route': 0, 'cls message': 0 },
      spans: 20,
    });
  },
);
