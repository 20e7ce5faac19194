// @slow
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import {
  latestRelease as commit,
  loadReleasedSdk,
  releasedPackages,
  releasedProgram,
} from '../members/released-program.js';
import { handOffs } from './chapters/hand-offs.js';
import { pendingPromotion } from './chapters/pending-promotion.js';
import { productionCluster } from './chapters/production-cluster.js';
import { rollingUpgrade } from './chapters/rolling-upgrade.js';
import { story } from './story.js';

story(commit, () => {
  // Both builds can report the same version, so only paths tell them apart.
  it('is built from its own sources', () => {
    const workspaces = ['client', 'config-model', 'center-api', 'grpc', 'protocol'].map((name) =>
      join(releasedPackages(commit), '../node_modules/@conclave', name),
    );
    for (const path of [releasedProgram(commit), ...workspaces])
      expect(realpathSync(path)).toContain(join('released', commit));
    expect(loadReleasedSdk(commit).createClient).not.toBe(currentSdk.createClient);
  });

  rollingUpgrade(commit);
  productionCluster(commit);
  handOffs(commit);
  pendingPromotion(commit);
});
