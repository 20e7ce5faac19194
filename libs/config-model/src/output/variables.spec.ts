import { expect, it } from 'vitest';
import { renderDotenv } from './dotenv.js';
import { renderVariables } from './variables.js';

it.each([
  [{ I18N_X: 'a' }, { only: ['I18N_X'] }, { I18N_X: 'a' }],
  [{ I18N_X: 'a' }, { only: ['I18_N_X'] }, { I18_N_X: 'a' }],
  [{ I18N_X: 'a' }, { only: ['I18_N_X', 'I18N_X'] }, { I18_N_X: 'a', I18N_X: 'a' }],
  [{ no_proxy: 'a', NO_PROXY: 'b' }, { only: ['no_proxy', 'NO_PROXY'] }, { no_proxy: 'a', NO_PROXY: 'b' }],
  [{ APP_A: 'a' }, { prefix: 'APP' }, { APP_APP_A: 'a', APP_A: 'a' }],
  [{ APP_A: 'a', A: 'b' }, { prefix: 'APP' }, { APP_APP_A: 'a', APP_A: 'b' }],
])('delivers %j with %j as %j', (tree, options, expected) => {
  expect(Object.fromEntries(renderVariables(tree, options))).toEqual(expected);
});

it('never gives a key its own name in a dotenv file if that executes code', () => {
  expect(renderDotenv({ NODE_OPTIONS: 'a' }, { prefix: 'NODE' })).toBe("NODE_NODE_OPTIONS='a'\n");
  expect(() => renderDotenv({ LD_1A: 'a' }, { only: ['LD_1A'] })).toThrow('can execute code');
});
