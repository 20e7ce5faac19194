import { expect, it } from 'vitest';
import { PreloadedInstance } from './instance.js';

it('rejects a client of 0.6.0, and names the remedy', () => {
  expect(() => PreloadedInstance.prototype.attach()).toThrow(/too old for the preload.*same installation/);
});
