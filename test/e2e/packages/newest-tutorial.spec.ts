// @slow
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { session } from './adoption-fixture.js';
import { hasServers, patiently, ReferenceApp } from './reference-app.js';
import { installWithNewestPeers } from './reference-installation.js';
import { adoptPage, deployPage, releasePage } from './tutorial-pages.js';
import { TutorialReader } from './tutorial-reader.js';

const schema = { CONCLAVE_SCHEMA: 'dist/config/env.schema.js,dist/**/*.config.js' };

describe.runIf(hasServers)(
  'the application of the tutorial, with the newest peers (install postgresql and redis-server)',
  () => {
    let app: ReferenceApp;

    beforeAll(async () => {
      app = await ReferenceApp.install(installWithNewestPeers);
    }, 1_200_000);
    afterAll(() => app?.remove());

    // tutorial.spec.ts follows the pages with the locked packages in every run.
    if (process.env['CONCLAVE_FULL'] === '1')
      it('follows the tutorial, and gets the output that it shows', async ({ onTestFinished }) => {
        const own = await ReferenceApp.install(installWithNewestPeers);
        onTestFinished(() => own.remove());
        own.writeEnvFile(own.variables);
        await own.shell('npm run build && npm run migrate && npm run seed').exits(0);
        const reader = await TutorialReader.of(own);
        // Unlike tutorial.spec.ts, this deploys without a rotation of the password.
        for (const page of [adoptPage, releasePage, deployPage]) await reader.follow(page);
      }, 1_200_000);

    it("serves with the tutorial's edits, and follows a live variable until its key is removed", async () => {
      await app.adopt();
      await app.migrate();
      await app.release({ MAINTENANCE: 'true' });
      app.writeEnvFile({ MAINTENANCE: 'false' });
      const running = app.preloaded('dist/main.js', schema);
      const url = await running.url();
      const status = async (): Promise<number> => (await session(url)).status;
      expect(await status()).toBe(503);

      await app.release({ MAINTENANCE: 'false' });
      await expect.poll(status, patiently).toBe(200);
      await app.release({ MAINTENANCE: 'true' });
      await expect.poll(status, patiently).toBe(503);

      await app.conclaveServer.center.editDraft(app.namespace, { remove: ['MAINTENANCE'] });
      await app.release({});
      await expect.poll(status, patiently).toBe(200);
      await app.reports('up-to-date');

      expect(await running.stop(), running.output).toBeOneOf([0, 'SIGTERM']);
      expect(running.output).not.toContain('private-part-changed');
    }, 400_000);
  },
);
