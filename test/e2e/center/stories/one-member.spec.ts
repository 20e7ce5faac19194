// @slow
import { describe } from 'vitest';
import { browserPath } from '../browser.js';
import { administrationStories } from './administration-stories.js';
import { editingStories } from './editing-stories.js';
import { ProductionConsole } from './production-console.js';
import { releasingStories } from './releasing-stories.js';
import { resourceStories } from './resource-stories.js';

describe.skipIf(browserPath === undefined)('the console of one member', () => {
  const ui = ProductionConsole.use({ size: 1 });

  // These come first, because root sees the work of all earlier stories.
  describe('administration', () => administrationStories(ui));
  describe('editing', () => editingStories(ui));
  describe('releasing', () => releasingStories(ui));
  describe('a rotation', () => resourceStories(ui));
});
